using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>
/// A service's handlers: one of batches, or those of single records by the type of the value. Filled during registration,
/// and thread-safe afterwards.
/// </summary>
internal sealed class HandlerTable<TKey, TValue>
{
    private readonly List<Row> _rows = [];
    private readonly List<BatchRow> _batchRows = [];
    private readonly List<Func<ConsumerRecord<TKey, TValue>, IServiceProvider, Func<Task>, CancellationToken, Task>> _filters = [];

    /// <summary>Null if the service handles single records.</summary>
    public BatchRow? ForBatches => _batchRows.FirstOrDefault();

    public void AddForBatches(string name, Func<IServiceProvider, IBatchHandler<TKey, TValue>> resolve) =>
        _batchRows.Add(new BatchRow(name, resolve));

    public void AddFilter(Func<ConsumerRecord<TKey, TValue>, IServiceProvider, Func<Task>, CancellationToken, Task> filter) =>
        _filters.Add(filter);

    public void Add<TDerived>(Func<ConsumerRecord<TKey, TDerived>, IServiceProvider, CancellationToken, Task> handler)
        where TDerived : TValue
    {
        _rows.Add(handler is Func<ConsumerRecord<TKey, TValue>, IServiceProvider, CancellationToken, Task> forAll
            ? new(typeof(TValue), static _ => true, forAll)
            : new(
                typeof(TDerived),
                static value => value is TDerived,
                (record, services, cancellation) => handler(record.With(record.Key, (TDerived)record.Value!, record.Headers), services, cancellation)));
    }

    /// <exception cref="ClientConfigurationException">There is no handler, or one that can never be called.</exception>
    public void Check(string registration = "AddKafkaConsumerService")
    {
        int count = _rows.Count + _batchRows.Count;
        if (ForBatches is { } batches && count > 1)
        {
            throw new ClientConfigurationException(
                $"{batches.Name} handles batches, so it must be the only handler of its service. "
                + "Give the other handlers a service with another group.id.");
        }

        if (ForBatches is not null && _filters.Count > 0)
        {
            throw new ClientConfigurationException(
                $"AddFilter needs handlers of single records, but {ForBatches.Name} handles batches. Move the filter's code into it.");
        }

        if (count == 0)
        {
            throw new ClientConfigurationException($"The hosted consumer has no handler. Call Handle on the result of {registration}.");
        }

        foreach (var (index, row) in _rows.Index())
        {
            if (_rows.Take(index).FirstOrDefault(earlier => earlier.Type.IsAssignableFrom(row.Type)) is { } hiding)
            {
                throw new ClientConfigurationException(
                    $"The handler for {row.Type.Name} would never be called, because an earlier one takes every {hiding.Type.Name}. "
                    + "A record goes to one handler only: add those for derived types first.");
            }
        }
    }

    /// <summary>Runs the record's handler in a scope of its own.</summary>
    /// <exception cref="InvalidOperationException">No handler takes the record's value.</exception>
    /// <exception cref="TimeoutException">The handler has exceeded the consumer's time limit.</exception>
    public Task HandleAsync(ConsumerRecord<TKey, TValue> record, HandlingContext context, CancellationToken cancellation) =>
        context.Service.HasHandlerTimeout ? RunInTimeAsync(record, context, cancellation) : RunAsync(record, context.Scopes, cancellation);

    private Task RunInTimeAsync(ConsumerRecord<TKey, TValue> record, HandlingContext context, CancellationToken cancellation) =>
        HandlerTimeouts.RunAsync(context, $"{record.TopicPartition}@{record.Offset}", token => RunAsync(record, context.Scopes, token), cancellation);

    private async Task RunAsync(ConsumerRecord<TKey, TValue> record, IServiceScopeFactory scopes, CancellationToken cancellation)
    {
        AsyncServiceScope scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            await RunFromAsync(0, record, scope.ServiceProvider, cancellation).ConfigureAwait(false);
        }
    }

    private Task RunFromAsync(int filter, ConsumerRecord<TKey, TValue> record, IServiceProvider services, CancellationToken cancellation) =>
        filter < _filters.Count ? FilterAsync(filter, record, services, cancellation) : Find(record.Value).Handle(record, services, cancellation);

    private Task FilterAsync(int filter, ConsumerRecord<TKey, TValue> record, IServiceProvider services, CancellationToken cancellation) =>
        _filters[filter](record, services, () => RunFromAsync(filter + 1, record, services, cancellation), cancellation);

    private Row Find(TValue value)
    {
        foreach (Row row in _rows)
        {
            if (row.Takes(value))
            {
                return row;
            }
        }

        throw new InvalidOperationException(
            $"There is no handler for {value?.GetType().Name ?? "a null value"}. To ignore such records, add a last handler for {typeof(TValue).Name}.");
    }

    internal sealed record BatchRow(string Name, Func<IServiceProvider, IBatchHandler<TKey, TValue>> Resolve);

    private sealed record Row(Type Type, Func<TValue, bool> Takes, Func<ConsumerRecord<TKey, TValue>, IServiceProvider, CancellationToken, Task> Handle);
}
