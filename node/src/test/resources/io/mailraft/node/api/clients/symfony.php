<?php
// Client of MailgunAndSesClientsTest with Symfony Mailer. See clients.cjs for the arguments and the output.
require 'Symfony/Component/HttpClient/autoload.php';
require 'Symfony/Component/Mailer/Bridge/Amazon/autoload.php';
require 'Symfony/Component/Mailer/Bridge/Mailgun/autoload.php';

use Symfony\Component\Mailer\Exception\HttpTransportException;
use Symfony\Component\Mailer\Transport;
use Symfony\Component\Mime\Address;
use Symfony\Component\Mime\Email;

function addresses(array $mailboxes): array
{
    return array_map(fn ($each) => new Address($each->address, $each->name), $mailboxes);
}

function outcome(string $scheme, object $job): array
{
    $mail = $job->mail;
    $email = (new Email())->from(...addresses([$mail->from]))->replyTo(...addresses($mail->replyTo))
        ->to(...addresses($mail->to))->cc(...addresses($mail->cc))->bcc(...addresses($mail->bcc))
        ->subject($mail->subject)->text($mail->text)->html($mail->html);
    foreach ($mail->attachments as $each) {
        $email->attach(base64_decode($each->content), $each->name, $each->type);
    }
    $login = str_starts_with($scheme, 'ses') ? "$job->keyId:$job->secret" : "$job->secret:example.com";
    $server = substr(getenv('MAILRAFT_URL'), strlen('https://'));
    try {
        return ['result' => Transport::fromDsn("$scheme://$login@$server")->send($email)->getMessageId()];
    } catch (HttpTransportException $error) {
        return ['error' => $error->getResponse()->getStatusCode().' '.$error->getMessage()];
    }
}

echo json_encode(array_map(fn ($job) => outcome($argv[1], $job), json_decode(file_get_contents($argv[2]))));
