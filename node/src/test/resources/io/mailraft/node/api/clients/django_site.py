"""Client of MailgunAndSesClientsTest with Django and Anymail. See clients.cjs for the arguments and the output."""
import base64
import json
import os
import queue
import sys
import threading
import wsgiref.simple_server

import django.conf
import django.core.mail
import django.core.wsgi
import requests

URL = os.environ['MAILRAFT_URL']

django.conf.settings.configure(
    ALLOWED_HOSTS=['127.0.0.1'], INSTALLED_APPS=['anymail'], ROOT_URLCONF='anymail.urls', SECRET_KEY='test', ANYMAIL={})
application = django.core.wsgi.get_wsgi_application()

import anymail.exceptions
import anymail.message
import anymail.signals


def quoted(mailboxes):
    return [f'"{each["name"]}" <{each["address"]}>' for each in mailboxes]


def send(job):
    mail = job['mail']
    message = anymail.message.AnymailMessage(
        mail['subject'], mail['text'], quoted([mail['from']])[0], quoted(mail['to']), quoted(mail['bcc']),
        cc=quoted(mail['cc']), reply_to=quoted(mail['replyTo']), **job.get('options', {}))
    message.attach_alternative(mail['html'], 'text/html')
    for each in mail['attachments']:
        message.attach(each['name'], base64.b64decode(each['content']), each['type'])
    message.send()
    return message.anymail_status.message_id


def complain(recipient, key):
    login = {'Authorization': 'Bearer ' + key}
    message, = requests.get(f'{URL}/v1/messages', {'recipient': recipient}, headers=login).json()['messages']
    requests.post(f"{URL}/v1/messages/{message['id']}/complaint", json={'recipient': recipient}, headers=login).raise_for_status()


def track(job):
    """Sends the mail, complains about its delivery, and returns the events that Anymail's views have made of the webhooks."""
    events = queue.Queue()
    anymail.signals.tracking.connect(lambda event, **_: events.put(event), weak=False)
    server = wsgiref.simple_server.make_server('127.0.0.1', job['webhookPort'], application)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    message_id = send(job)
    seen = []
    while not {'delivered', 'bounced', 'complained'} <= {each['type'] for each in seen}:
        event = events.get(timeout=60)
        seen.append({'type': event.event_type, 'recipient': event.recipient, 'hasId': event.message_id == message_id,
                     'tags': event.tags, 'metadata': event.metadata, 'response': event.mta_response})
        if event.event_type == 'delivered':
            complain(event.recipient, job['apiKey'])
    # Waits until the last request has its response.
    server.shutdown()
    return seen


def outcome(job):
    settings = django.conf.settings
    if sys.argv[1] == 'mailgun':
        settings.EMAIL_BACKEND = 'anymail.backends.mailgun.EmailBackend'
        settings.ANYMAIL = {
            'MAILGUN_API_URL': URL + '/v3', 'MAILGUN_API_KEY': job['secret'], 'MAILGUN_WEBHOOK_SIGNING_KEY': job.get('webhookSecret')}
    else:
        settings.EMAIL_BACKEND = 'anymail.backends.amazon_ses.EmailBackend'
        settings.ANYMAIL = {
            'AMAZON_SES_CLIENT_PARAMS': {
                'endpoint_url': URL, 'region_name': 'eu-west-1', 'aws_access_key_id': job['keyId'], 'aws_secret_access_key': job['secret']},
            'WEBHOOK_SECRET': job.get('webhookSecret')}
    try:
        return {'result': track(job) if 'webhookPort' in job else send(job)}
    except anymail.exceptions.AnymailAPIError as error:
        cause = getattr(error.__cause__, 'response', None)
        return {'error': f"{cause['ResponseMetadata']['HTTPStatusCode'] if cause else error.status_code} {error}"}


with open(sys.argv[2], encoding='utf-8') as jobs:
    print(json.dumps([outcome(job) for job in json.load(jobs)]))
