// An open socket. The destructor closes it.
#pragma once

#include "base/descriptors.h"

namespace kalamdb::net {

using Socket = FileDescriptor;

// For connections that are idle for hours: the kernel probes whether the peer is still there.
// Accepted sockets inherit this from the listening one.
void KeepAlive(int fd);

}  // namespace kalamdb::net
