// Finding the server and logging in.
#pragma once

#include "base/status.h"
#include "cli/context.h"

namespace kalamdb::cli {

// --url, --host and --port, the instance's stored address, the local default: the first that is
// given.
Result<client::Endpoint> ChooseEndpoint(const Options& options, const CredentialStore& store);

enum class Credentials {
  kAny,
  // Those of the options, the configuration or the store: nobody is asked, and root is not tried.
  kGivenOnly,
};

// Fills context->session and context->login: a token, a login, stored credentials, or asking at a
// terminal. Goes on without credentials where none are to be had and the server is local; requests
// then fail with the server's own words. If the server does not answer, the user is chosen all the
// same, and Login::Renew() tries again.
Status Authenticate(Context* context, Credentials which = Credentials::kAny);

// Whether the options name a user, or a login for this server is stored, however old it is.
bool HasLogin(const Context& context);

// From --password-file, --password or KALAMDB_PASSWORD; else asked for, or empty.
Result<std::string> PasswordOf(const Options& options, bool may_ask);

// Checks the connection with a query. Fails when the server cannot be reached or refuses the
// credentials. A lack of rights is not an error.
Status Probe(Context* context);

// The first account of a server without a root password, asked at the terminal. Ends logged in as
// that account.
Status RunSetupWizard(Context* context);

}  // namespace kalamdb::cli
