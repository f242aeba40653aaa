using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Batches;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Consuming.Scheduling;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Producing;
using Barnabas.Client.Tables.Writing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Puts a hosted consumer together. The options are resolved and checked when the host starts it.</summary>
internal sealed class ConsumerServiceFactory(
    IServiceProvider services, ConsumerServiceOptions service, IConfiguration? section, Func<ConsumerOptions> consumerOptions)
{
    private readonly ServiceProducer? _producer = service.TransactionalProducer is { } resolve ? new(() => resolve(services)) : null;

    public IHostedService Create<TKey, TValue>(HandlerTable<TKey, TValue> handlers)
    {
        ConsumerService created = handlers.ForBatches is { } batches ? ForBatches(handlers, batches) : ForSingleRecords(handlers);
        created.Producer = _producer;
        return created;
    }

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
            return BatchLoop<TKey, TValue>(Context(name, options, handlers, abort), batches.Resolve, remedy, timesBatches: service.HasHandlerTimeout);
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
            if (handlers.Inbox is not null && service.TransactionalProducer is not null)
            {
                throw new ClientConfigurationException("UseInbox cannot be combined with a TransactionalProducer: after an abort, "
                    + "the inbox would skip a record whose output is gone. Send through the outbox instead.");
            }

            return Context(name, options with { ValueDeserializer = handlers.DeserializerOf(options.ValueDeserializer) }, handlers, abort);
        }

        if (service.TransactionalProducer is null)
        {
            return new ConsumerService(services, $"{name} of {service.Subscription}", abort => RecordLoop(Prepare(abort), handlers));
        }

        // A transaction for each record would be slow, so the records of a batch share one.
        return new ConsumerService(services, $"{name} of {service.Subscription}", abort =>
        {
            ServiceContext context = Prepare(abort);
            if (service.DeadLetters)
            {
                return DeadLetteringLoop(context, handlers);
            }

            var handler = new RecordByRecordHandler<TKey, TValue>(handlers, context);
            return BatchLoop<TKey, TValue>(context, _ => handler, remedy: null, timesBatches: false, hidesBatches: true);
        });
    }

    private PollLoop<TKey, TValue> BatchLoop<TKey, TValue>(
        ServiceContext context, Func<IServiceProvider, IBatchHandler<TKey, TValue>> handler, string? remedy, bool timesBatches, bool hidesBatches = false)
    {
        ServiceTransactions? transactions = _producer is null ? null : new(_producer, context);
        IConsumerRebalanceListener? listener = service.RebalanceListener?.Invoke(services);
        var bytes = new PolledBytes();
        var topics = new FailureTopics(service, context.Group);
        var resets = new ServiceResets(topics, context);
        var consumer = new KafkaConsumer<TKey, TValue>(context.Consumer with { OnRead = bytes.Keep, ResetPolicy = resets });
        var commits = new ServiceCommits<TKey, TValue>(consumer, transactions, context);
        ServiceTables? tables = transactions is null ? null : TablesOf(consumer, context);
        var dispatcher = new BatchDispatcher<TKey, TValue>(consumer, bytes, commits, transactions, handler, remedy, timesBatches, context)
        {
            Tables = tables,
            ExtendsBatches = hidesBatches && context.Consumer.MaxPollRecords == new ConsumerOptions().MaxPollRecords,
        };
        return new(consumer, dispatcher, commits, resets, topics, listener, context) { Tables = tables };
    }

    private PollLoop<byte[]?, byte[]?> RecordLoop<TKey, TValue>(ServiceContext context, HandlerTable<TKey, TValue> handlers)
    {
        var topics = new FailureTopics(service, context.Consumer.GroupId!);
        var deserializer = DeserializerOf<TKey, TValue>(context.Consumer);
        IConsumerRebalanceListener? listener = service.RebalanceListener?.Invoke(services);
        var resets = new ServiceResets(topics, context);
        var consumer = new KafkaConsumer<byte[]?, byte[]?>(ForBytes(context.Consumer, topics, resets));
        var commits = new ServiceCommits<byte[]?, byte[]?>(consumer, transactions: null, context);
        FailureWriter? writer = service.DeadLetters ? new(topics, context) { Reader = consumer.Cluster } : null;
        var attempts = new RecordAttempts<TKey, TValue>(handlers, deserializer, context);
        var processor = new RecordProcessor<TKey, TValue>(attempts, topics, writer, context);
        return new(consumer, new RecordDispatcher(processor, topics, context), commits, resets, topics, listener, context) { Writer = writer };
    }

    private PollLoop<byte[]?, byte[]?> DeadLetteringLoop<TKey, TValue>(ServiceContext context, HandlerTable<TKey, TValue> handlers)
    {
        ICopyingProducer copier = _producer!.Value as ICopyingProducer ?? throw new ClientConfigurationException(
            "DeadLetters needs a KafkaProducer as its TransactionalProducer, and not a wrapper, to write the original bytes.");
        var topics = new FailureTopics(service, context.Group);
        var deserializer = DeserializerOf<TKey, TValue>(context.Consumer);
        IConsumerRebalanceListener? listener = service.RebalanceListener?.Invoke(services);
        var bytes = new PolledBytes();
        var resets = new ServiceResets(topics, context);
        var consumer = new KafkaConsumer<byte[]?, byte[]?>(ForBytes(context.Consumer, topics, resets) with { OnRead = bytes.Keep });
        var transactions = new ServiceTransactions(_producer, context);
        var commits = new ServiceCommits<byte[]?, byte[]?>(consumer, transactions, context);
        var writer = new FailureWriter(topics, context) { Reader = consumer.Cluster };
        var handler = new DeadLetteringHandler<TKey, TValue>(handlers, deserializer, topics, writer, copier, context);
        var dispatcher = new BatchDispatcher<byte[]?, byte[]?>(consumer, bytes, commits, transactions, _ => handler, null, timesBatches: false, context)
        {
            DeadLetters = handler,
            Tables = TablesOf(consumer, context),
        };
        return new(consumer, dispatcher, commits, resets, topics, listener, context) { Writer = writer, Tables = dispatcher.Tables };
    }

    private ServiceTables TablesOf<TKey, TValue>(KafkaConsumer<TKey, TValue> consumer, ServiceContext context) =>
        new([.. services.GetServices<ISharedTable>()], () => consumer.Cluster.View.ClusterId, context);

    private static RecordDeserializer<TKey, TValue> DeserializerOf<TKey, TValue>(ConsumerOptions options) =>
        new(options.KeyDeserializer, options.ValueDeserializer, options.SchemaRegistry, options);

    /// <summary>Dead letters need the original bytes, so records are deserialized after the poll.</summary>
    private static ConsumerOptions ForBytes(ConsumerOptions options, FailureTopics topics, ServiceResets resets) =>
        options with { KeyDeserializer = null, ValueDeserializer = null, ResetPolicy = resets, TopicFilter = topics.IsSubscribed };

    private ConsumerOptions Resolve()
    {
        ConsumerOptions options = consumerOptions();
        ConsumerServiceRules.Check(service, options);
        return service.TransactionalProducer is null ? options : WithStickyPartitions(options) with { IsolationLevel = IsolationLevel.ReadCommitted };
    }

    /// <summary>
    /// A partition that moves waits for the tables, and so for a dead instance's transaction. The range assignor also moves partitions
    /// between live instances. It stays the default for several topics, because a service may rely on getting the same numbers of each.
    /// </summary>
    private ConsumerOptions WithStickyPartitions(ConsumerOptions options) =>
        options.PartitionAssignmentStrategy == ConsumerOptions.DefaultAssignors && options.GroupProtocol == GroupProtocol.Classic
        && service.Topics.Count == 1 && services.GetServices<ISharedTable>().Any()
            ? options with { PartitionAssignmentStrategy = [new StickyConsumerAssignor(), .. ConsumerOptions.DefaultAssignors] }
            : options;

    private ServiceContext Context<TKey, TValue>(string name, ConsumerOptions options, HandlerTable<TKey, TValue> handlers, CancellationToken abort)
    {
        ILogger logger = services.GetRequiredService<ILoggerFactory>().CreateLogger($"Barnabas.Client.Hosting.Consuming.{name}");
        new IneffectiveOptions(section, logger).Report(service, options);

        // The service commits offsets itself, once their records are processed or skipped.
        options = options with { EnableAutoCommit = false };
        var context = new ServiceContext(service, options, Control(), services.GetRequiredService<IServiceScopeFactory>(), logger, abort)
        {
            Outages = handlers.Outages,
            Declared = DeclaredTopics.Of(services, options, service.Reads),
        };
        services.GetRequiredService<HostedGroups>().Add(context, handlers.Methods);
        return context;
    }

    private ConsumerServiceControl Control() => service.Name is null ? new() : services.GetKeyedServices<ConsumerServiceControl>(service.Name).ToArray() switch
    {
        [var only] => only,
        _ => throw new ClientConfigurationException($"Several hosted consumers have the Name {service.Name}. Give each a name of its own."),
    };
}
