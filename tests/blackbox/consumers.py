"""A consumer of a topic over HTTP, as the tests of topics need it."""
import base64
import gzip
import json


class TopicError(Exception):
    def __init__(self, status, body):
        super().__init__("%s %s" % (status, body))
        self.status, self.code = status, body.get("code")


class Consumer:
    """One member of a group, on one kept connection. `members`: of every request to consume. Not for several threads at once."""

    def __init__(self, client, topic, group, **members):
        self.client, self.connection = client, None
        self.names = {"topic_id": topic, "group_id": group}
        if "consumer_id" in members:
            self.names["consumer_id"] = members.pop("consumer_id")
        self.members = members

    def send(self, route, body, packed=False):
        body = json.dumps({**self.names, **body}).encode()
        headers = {"Content-Type": "application/json", "Authorization": "Bearer " + self.client.token}
        if packed:
            body, headers["Content-Encoding"] = gzip.compress(body), "gzip"
        if self.connection is None:
            self.connection = self.client.server.connect()
        try:
            self.connection.request("POST", "/v1/api/topics/" + route, body, headers)
        except BaseException:
            self.close()
            raise

    def receive(self):
        try:
            response = self.connection.getresponse()
            body = json.loads(response.read())
        except BaseException:
            self.close()
            raise
        if response.status != 200:
            raise TopicError(response.status, body)
        return body

    def begin_poll(self, packed=False, **more):
        """receive() gives the answer."""
        self.send("consume", {**self.members, **more}, packed)

    def poll(self, **more):
        self.begin_poll(**more)
        return self.receive()

    def offsets(self, **more):
        return [message["offset"] for message in self.poll(**more)["messages"]]

    def ack(self, upto, partition=0):
        self.send("ack", {"partition_id": partition, "upto_offset": upto})
        return self.receive()

    def close(self):
        if self.connection is not None:
            self.connection.close()
        self.connection = None


def payload(message):
    return json.loads(base64.b64decode(message["payload"], validate=True))
