using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Batches;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Consuming.Scheduling;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Puts a hosted consumer together. The options are resolved and checked when the host starts it.</summary>
internal sealed class ConsumerServiceFactory(IServiceProvider services, ConsumerServiceOptions service, Func<ConsumerOptions> consumerOptions)
{
    public IHostedService Create<TKey, TValue>(HandlerTable<TKey, TValue> handlers) =>
        handlers.ForBatches is { } batches ? ForBatches(handlers, batches) : ForSingleRecords(handlers);

    private ConsumerService ForBatches<TKey, TValue>(HandlerTable<TKey, TValue> handlers, HandlerTable<TKey, TValue>.BatchRow batches)
    {
        string name = service.Name ?? batches.Name;
        return new ConsumerService(services, $"{name} of {service.Subscription}", abort =>
        {
            ConsumerOptions options = Resolve();
            ConsumerServiceRules.CheckForBatches(service);
            handlers.Check();
            string remedy = $"return {nameof(AfterFailure)}.{nameof(AfterFailure.Skip)} from "
                + $"{batches.Name}.{nameof(IBatchHandler<,>.OnUnreadableAsync)}";
            return BatchLoop<TKey, TValue>(Context(name, options, abort), batches.Resolve, remedy, timesBatches: service.HasHandlerTimeout);
        });
    }

    private ConsumerService ForSingleRecords<TKey, TValue>(HandlerTable<TKey, TValue> handlers)
    {
        string name = service.Name ?? "Consumer";
        ServiceContext Prepare(CancellationToken abort)
        {
            ConsumerOptions options = Resolve();
            ConsumerServiceRules.CheckForSingleRecords(service, options);
            handlers.Check();
            return Context(name, options, abort);
        }

        if (service.TransactionalProducer is null)
        {
            return new ConsumerService(services, $"{name} of {service.Subscription}", abort => RecordLoop(Prepare(abort), handlers));
        }

        // A transaction for each record would be slow, so the records of a batch share one.
        return new ConsumerService(services, $"{name} of {service.Subscription}", abort =>
        {
            ServiceContext context = Prepare(abort);
            var handler = new RecordByRecordHandler<TKey, TValue>(handlers, context);
            return BatchLoop<TKey, TValue>(context, _ => handler, remedy: null, timesBatches: false);
        });
    }

    private PollLoop<TKey, TValue> BatchLoop<TKey, TValue>(
        ServiceContext context, Func<IServiceProvider, IBatchHandler<TKey, TValue>> handler, string? remedy, bool timesBatches)
    {
        ServiceTransactions? transactions = service.TransactionalProducer is { } producer ? new(producer(services), context) : null;
        IConsumerRebalanceListener? listener = service.RebalanceListener?.Invoke(services);
        var bytes = new PolledBytes();
        var resets = new ServiceResets([], context);
        var consumer = new KafkaConsumer<TKey, TValue>(context.Consumer with { OnRead = bytes.Keep, ResetPolicy = resets });
        var commits = new ServiceCommits<TKey, TValue>(consumer, transactions, context);
        var dispatcher = new BatchDispatcher<TKey, TValue>(consumer, bytes, commits, transactions, handler, remedy, timesBatches, context);
        return new(consumer, dispatcher, commits, resets, [], listener, context);
    }

    private PollLoop<byte[]?, byte[]?> RecordLoop<TKey, TValue>(ServiceContext context, HandlerTable<TKey, TValue> handlers)
    {
        var topics = new FailureTopics(service, context.Consumer.GroupId!);
        ConsumerOptions options = context.Consumer;
        var deserializer = new RecordDeserializer<TKey, TValue>(options.KeyDeserializer, options.ValueDeserializer, options.SchemaRegistry, options.Time);
        IConsumerRebalanceListener? listener = service.RebalanceListener?.Invoke(services);
        var resets = new ServiceResets(topics.Read, context);
        // Dead letters need the original bytes, so records are deserialized after the poll.
        var consumer = new KafkaConsumer<byte[]?, byte[]?>(
            context.Consumer with { KeyDeserializer = null, ValueDeserializer = null, ResetPolicy = resets });
        var commits = new ServiceCommits<byte[]?, byte[]?>(consumer, transactions: null, context);
        var processor = new RecordProcessor<TKey, TValue>(
            new(handlers, deserializer, context), topics, service.DeadLetters ? new(topics, context) : null, context);
        return new(consumer, new RecordDispatcher(processor, topics, context), commits, resets, topics.Read, listener, context);
    }

    private ConsumerOptions Resolve()
    {
        // The service commits offsets itself, once their records are processed or skipped.
        ConsumerOptions options = consumerOptions() with { EnableAutoCommit = false };
        ConsumerServiceRules.Check(service, options);
        return service.TransactionalProducer is null ? options : options with { IsolationLevel = IsolationLevel.ReadCommitted };
    }

    private ServiceContext Context(string name, ConsumerOptions options, CancellationToken abort)
    {
        ILogger logger = services.GetRequiredService<ILoggerFactory>().CreateLogger($"Barnabas.Client.Hosting.Consuming.{name}");
        return new(service, options, Control(), services.GetRequiredService<IServiceScopeFactory>(), logger, abort);
    }

    private ConsumerServiceControl Control() => service.Name is null ? new() : services.GetKeyedServices<ConsumerServiceControl>(service.Name).ToArray() switch
    {
        [var only] => only,
        _ => throw new ClientConfigurationException($"Several hosted consumers have the Name {service.Name}. Give each a name of its own."),
    };
}
