using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Sharing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>Puts a queue service together. The options are resolved and checked when the host starts it. Stateless.</summary>
internal static class QueueServiceFactory
{
    public static IHostedService Create<TKey, TValue>(
        IServiceProvider services,
        QueueServiceOptions queue,
        IConfiguration? section,
        HandlerTable<TKey, TValue> handlers,
        Dictionary<string, string> declared,
        Func<ShareConsumerOptions> consumerOptions)
    {
        string name = queue.Name ?? "Queue";
        var service = new ConsumerServiceOptions
        {
            Topics = queue.Topics,
            RetryPause = queue.RetryPause,
            RetryPauseMax = queue.RetryPauseMax,
            RetryIf = queue.RetryIf,
            DeadLetters = queue.DeadLetters != false,
            DeadLetterRetention = queue.DeadLetterRetention,
            SlowHandlerThreshold = queue.SlowHandlerThreshold,
            StallTime = queue.StallTime,
            SweepInterval = queue.SweepInterval,
        };
        return new ConsumerService(services, $"{name} of {service.Subscription}", abort =>
        {
            ShareConsumerOptions options = consumerOptions();
            Check(queue, options);
            if (handlers.ForBatches is not null)
            {
                throw new ClientConfigurationException(
                    "A queue service settles each record by itself, so it cannot use HandleBatches. Call Handle instead.");
            }

            handlers.Check("AddKafkaQueueService");
            var topics = new FailureTopics(service, options.GroupId!);
            var deserializer = new RecordDeserializer<TKey, TValue>(
                options.KeyDeserializer, handlers.DeserializerOf(options.ValueDeserializer), options.SchemaRegistry, options);
            // Dead letters need the original bytes, so the handlers deserialize.
            var consumer = new KafkaShareConsumer<byte[]?, byte[]?>(options with
            {
                KeyDeserializer = null,
                ValueDeserializer = null,
                ShareAcquireMode = ShareAcquireMode.RecordLimit,
                RenewsDeliveries = true,
                Prefetch = queue.Prefetch,
            })
            {
                SideTopics = [.. topics.Readable],
            };

            // From now on each fetch asks its broker whether it knows pauses.
            consumer.Loop.SetPaused(false);
            ILogger logger = services.GetRequiredService<ILoggerFactory>().CreateLogger($"Barnabas.Client.Hosting.Consuming.{name}");
            var context = new HandlingContext(service, options, options.GroupId!, services.GetRequiredService<IServiceScopeFactory>(), logger, abort)
            {
                // RetryPause is zero for a group with a back-off, which does not slow down the service's own calls.
                ShortestPause = TimeSpan.FromSeconds(1),
                Outages = handlers.Outages,
                Pause = new QueuePause(consumer.Loop.SetPaused),
                Declared = DeclaredTopics.Of(services, options, service.Reads),
            };
            new IneffectiveOptions(section, logger).Report(queue, options);
            services.GetRequiredService<HostedGroups>().Add(context, handlers.Methods);

            var wanted = declared.UnionBy(ClientDefaults.ShareGroup(services, section), static pair => pair.Key).ToDictionary();
            var settings = new QueueSettings(wanted, consumer.Inspector, context);
            var start = new QueueStart(settings, services.GetRequiredService<StartDelay>(), context)
            {
                Inbox = handlers.FixedInbox,
            };
            var limits = new DeliveryLimits(consumer.Inspector, context);
            var letters = new QueueDeadLetters(queue, topics, context);
            var watch = new QueueWatch(queue, consumer.Inspector, limits, letters, context);
            var held = new WaitingJobs();
            var failed = new FailedJobs(topics, letters, limits, settings, held, watch, context);
            var processor = new DeliveryProcessor<TKey, TValue>(queue, new(handlers, deserializer, context), topics, failed, watch, context);
            var sweep = new HandledRecordSweep(topics, context) { IsOfQueue = true };
            return new QueueLoop<TKey, TValue>(consumer, queue.Concurrency, processor, held, letters, sweep, start, watch, context);
        });
    }

    private static void Check(QueueServiceOptions queue, ShareConsumerOptions consumer)
    {
        string? fault = queue switch
        {
            _ when queue.Topics.Count == 0 || queue.Topics.Any(string.IsNullOrWhiteSpace) => "A queue service needs Topics to subscribe to, each with a name.",
            _ when string.IsNullOrWhiteSpace(consumer.GroupId) => "group.id is not set. A queue service needs the name of its share group.",
            { Concurrency: < 1 } => $"Concurrency is {queue.Concurrency}, but must be 1 or more.",
            { Prefetch: < 0 } => $"Prefetch is {queue.Prefetch}, but must not be negative.",
            { DeadLetterAfter: < 1 } => $"DeadLetterAfter is {queue.DeadLetterAfter}, but must be 1 or more.",
            { RetryPause.Ticks: < 0 } or { RetryPauseMax.Ticks: < 0 } => "RetryPause and RetryPauseMax must not be negative.",
            _ => null,
        };
        if (fault is not null)
        {
            throw new ClientConfigurationException(fault);
        }

        ConsumerServiceRules.CheckDeadLetterRetention(queue.DeadLetterRetention);
        ConsumerServiceRules.CheckHandlerTimeout(queue.HandlerTimeout);
        ConsumerServiceRules.CheckSlowHandlerThreshold(queue.SlowHandlerThreshold);
    }
}
