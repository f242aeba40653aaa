using Barnabas.Client.Hosting.Consuming;

namespace Shop.Payments;

/// <summary>Charges for orders: many customers at a time, and each customer's orders one after the other.</summary>
public static class PaymentService
{
    public static void AddPayments(this IHostApplicationBuilder builder)
    {
        var team = Team.Of(builder);
        builder.Services.AddSingleton<PaymentGateway>();
        builder.AddDatabase<PaymentsDb>("payments");

        // Retries are in place, because a retry topic would let a customer's later orders overtake.
        builder.Services.AddKafkaConsumerService<string, ShopEvent>(
                new()
                {
                    Topics = [team.Name(Topics.Orders)],
                    Concurrency = 16,
                    Ordering = RecordOrdering.ByKey,
                    Retries = 5,
                    RetryPause = TimeSpan.FromMilliseconds(200),
                    DeadLetters = true,
                },
                options => options.InGroup(team.Name("payments")))
            .TypesByHeader(Topics.TypeHeader)
            .UseInbox(typeof(PaymentsDb))
            .Handle<OrderPlaced, ChargeHandler>();
    }
}
