using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;

namespace Shop.Mail;

/// <summary>Tells customers about their payments. It keeps no state, so after a crash a customer may get a mail twice.</summary>
public static class MailService
{
    public static void AddMail(this IHostApplicationBuilder builder)
    {
        var team = Team.Of(builder);
        builder.Services.AddSingleton<MailServer>();

        // The order of mails does not matter, so a failed one waits in a retry topic and holds up no others. Waiting will not fix a bad address.
        builder.Services.AddKafkaConsumerService<string, ShopEvent>(
                new()
                {
                    Topics = [team.Name(Topics.Payments)],
                    Concurrency = 16,
                    RetryTopicDelays = [TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(5)],
                    RetryIf = failure => failure is IOException,
                    DeadLetters = true,
                },
                options => options.InGroup(team.Name("mail")))
            .TypesByHeader(Topics.TypeHeader)
            .Handle<PaymentReceived, ReceiptHandler>()
            .Handle<PaymentDeclined, DeclineHandler>();
    }
}

public sealed class ReceiptHandler(MailServer server) : ISingleRecordHandler<string, PaymentReceived>
{
    public Task HandleAsync(ConsumerRecord<string, PaymentReceived> record, CancellationToken cancellation) =>
        server.SendAsync(record.Key, $"Thank you for paying {record.Value.Amount} for {record.Value.Item}.");
}

public sealed class DeclineHandler(MailServer server) : ISingleRecordHandler<string, PaymentDeclined>
{
    public Task HandleAsync(ConsumerRecord<string, PaymentDeclined> record, CancellationToken cancellation) =>
        server.SendAsync(record.Key, $"Your payment for {record.Value.Item} was declined.");
}
