using System.Collections.Concurrent;
using System.Net.Mail;

namespace Shop.Mail;

/// <summary>Stands in for a mail server, and sends nothing. It rejects malformed addresses, and defers each mail to <c>busy.example</c> once.</summary>
public sealed class MailServer(ILogger<MailServer> logger)
{
    private readonly ConcurrentDictionary<string, bool> _deferred = [];
    private readonly ConcurrentQueue<string> _sent = [];

    public IReadOnlyCollection<string> Sent => _sent;

    public Task SendAsync(string to, string text)
    {
        string mail = $"{to}: {text}";
        if (new MailAddress(to).Host == "busy.example" && _deferred.TryAdd(mail, true))
        {
            throw new IOException("451 Try again later");
        }

        _sent.Enqueue(mail);
        logger.LogInformation("Mail to {Mail}", mail);
        return Task.CompletedTask;
    }
}
