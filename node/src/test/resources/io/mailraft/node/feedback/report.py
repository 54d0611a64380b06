"""Sends a report that Python's email package has composed.

Usage: report.py PORT KIND RECIPIENT [ARGUMENT...]; KIND is a function below. Prints the reply to the message.
"""
import smtplib
import sys
from email import message_from_string
from email.message import EmailMessage, Message
from email.mime.message import MIMEMessage
from email.mime.multipart import MIMEMultipart
from email.mime.text import MIMEText


def part(content_type, payload):
    result = Message()
    result["Content-Type"] = content_type
    result.set_payload(payload)
    return result


def bounce(final="mailbox@inner.example.net", status="5.1.1", reply=None):
    reply = reply or f"550 5.1.1 <{final}>: Recipient address\n    rejected: User unknown"
    report = MIMEMultipart("report", report_type="delivery-status")
    report["From"] = "MAILER-DAEMON@mx.example.net"
    report["Subject"] = "Undelivered Mail Returned to Sender"
    report.attach(MIMEText("This is the mail system. The message could not be delivered."))
    groups = [
        "Reporting-MTA: dns; mx.example.net\nArrival-Date: Sat, 31 Jan 2026 10:00:00 +0000\n\n",
        f"Final-Recipient: rfc822; {final}\nAction: failed\nStatus: {status}\n"
        "Remote-MTA: dns; inner.example.net\n"
        f"Diagnostic-Code: smtp; {reply}\n\n",
    ]
    report.attach(part("message/delivery-status", [message_from_string(group) for group in groups]))
    report.attach(part("text/rfc822-headers", "Subject: Order 17\n"))
    return report


def complaint(return_path):
    report = MIMEMultipart("report", report_type="feedback-report")
    report["From"] = "feedback@provider.example"
    report["Subject"] = "FW: Order 17"
    report.attach(MIMEText("This is an abuse report for a message."))
    report.attach(part("message/feedback-report", "Feedback-Type: abuse\nUser-Agent: Provider/1.0\nVersion: 1\n"))
    original = EmailMessage()
    original["Received"] = "from redacted"
    original["X-Mailraft-Delivery"] = return_path.split("@")[0]
    original["Subject"] = "Order 17"
    original.set_content("redacted")
    report.attach(MIMEMessage(original))
    return report


def forwarded(return_path):
    """A complaint without a feedback report: the message is only attached."""
    message = EmailMessage()
    message["From"] = "Ada <ada@example.net>"
    message["Subject"] = "Spam"
    message.set_content("Please stop this.")
    original = EmailMessage()
    original["Return-Path"] = "<" + return_path + ">"
    original["X-Mailraft-Delivery"] = return_path.split("@")[0]
    original["Subject"] = "Order 17"
    original.set_content("x")
    message.add_attachment(original)
    return message


def reply():
    message = EmailMessage()
    message["From"] = "Ada <ada@example.net>"
    message["Subject"] = "Out of office"
    message["Auto-Submitted"] = "auto-replied"
    message.set_content("Back on Monday.")
    return message


port, kind, recipient = sys.argv[1:4]
report = globals()[kind](*sys.argv[4:])
with smtplib.SMTP("127.0.0.1", int(port)) as client:
    client.ehlo("mx.example.net")
    client.mail("")
    code, text = client.rcpt(recipient)
    if code == 250:
        code, text = client.data(b"\r\n".join(report.as_bytes().splitlines()) + b"\r\n")
    print(code, text.decode())
