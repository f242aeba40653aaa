using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Tables;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Simulation.Services.Totals;

/// <summary>The application's handler, as a user would write it: it knows nothing of aborts, rebalances or other instances.</summary>
internal sealed class Bookkeeper(Style style, IServiceProvider services, Bank bank)
{
    private readonly KafkaTable<string, Total> _totals = services.GetRequiredKeyedService<KafkaTable<string, Total>>(style);
    private readonly IKafkaProducer<string, Total?> _producer = services.GetRequiredKeyedService<IKafkaProducer<string, Total?>>(style);

    public void Book(string account, Payment payment)
    {
        Total? total = payment.Cents is { } cents ? new((_totals.GetValueOrDefault(account)?.Cents ?? 0) + cents, Guid.NewGuid()) : null;
        if (style.Sends)
        {
            _producer.Send(new(style.Totals, account, total));
        }
        else if (total is null)
        {
            _totals.Remove(account);
        }
        else
        {
            _totals.Set(account, total);
        }

        _producer.Send(new(style.Receipts, $"{payment.Number}", total ?? new Total(0, Guid.Empty)));
        if (payment.FailsOnce && bank.Failures.TryAdd((style, payment.Number), true))
        {
            throw new InvalidDataException($"Payment {payment.Number} fails.");
        }
    }

    /// <summary>The container tells handlers of batches apart by their class.</summary>
    internal abstract class OfBatches(Bookkeeper bookkeeper) : IBatchHandler<string, Payment>
    {
        public Task HandleAsync(ConsumerRecords<string, Payment> records, CancellationToken cancellation)
        {
            foreach (var record in records)
            {
                bookkeeper.Book(record.Key, record.Value);
            }

            return Task.CompletedTask;
        }

        public ValueTask<AfterFailure> OnFailureAsync(
            ConsumerRecords<string, Payment> records, Exception failure, int attempt, CancellationToken cancellation) =>
            new(failure is InvalidDataException ? AfterFailure.Retry : AfterFailure.Stop);
    }

    internal sealed class SendingBatches(IServiceProvider services, Bank bank)
        : OfBatches(new Bookkeeper(new Style(HandlesBatches: true, Sends: true), services, bank));

    internal sealed class SettingBatches(IServiceProvider services, Bank bank)
        : OfBatches(new Bookkeeper(new Style(HandlesBatches: true, Sends: false), services, bank));
}
