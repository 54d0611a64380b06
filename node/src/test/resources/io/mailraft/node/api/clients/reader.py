"""Reads a JSON list of messages in base64 with Python's package email. Prints each in the form of a mail of clients.cjs."""
import base64
import email
import email.policy
import json
import sys


def read(content):
    message = email.message_from_bytes(content, policy=email.policy.default)
    defects = [defect for part in message.walk() for defect in part.defects]
    assert not defects, defects

    def mailboxes(name):
        return [{'name': each.display_name, 'address': each.addr_spec} for field in message.get_all(name, []) for each in field.addresses]

    def body(subtype):
        """Libraries differ in whether they end the last line."""
        return message.get_body([subtype]).get_content().replace('\r\n', '\n').rstrip('\n')

    sender, = mailboxes('From')
    return {
        'from': sender, 'to': mailboxes('To'), 'cc': mailboxes('Cc'), 'bcc': mailboxes('Bcc'), 'replyTo': mailboxes('Reply-To'),
        'subject': message['Subject'], 'text': body('plain'), 'html': body('html'),
        'attachments': [{'name': each.get_filename(), 'type': each.get_content_type(),
                         'content': base64.b64encode(each.get_payload(decode=True)).decode()} for each in message.iter_attachments()]}


print(json.dumps([read(base64.b64decode(each)) for each in json.load(sys.stdin)]))
