using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Sharing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Warns at a service's start of options that do no harm, but do not apply either.</summary>
internal sealed class IneffectiveOptions(IConfiguration? section, ILogger logger)
{
    public void Report(ConsumerServiceOptions service, ConsumerOptions consumer)
    {
        ReportBackoff(service.RetryPause, service.RetryPauseMax);
        Warn(
            service is { RetryIf: not null, Retries: 0, RetryTopicDelays.Count: 0 },
            nameof(service.RetryIf),
            "the service has neither Retries nor RetryTopicDelays");
        Warn(service is { DeadLetters: false, DeadLetterRetention: not null }, nameof(service.DeadLetterRetention), "DeadLetters is off");
        Warn(
            consumer.EnableAutoCommit || IsSet("enable.auto.commit", "true"),
            "enable.auto.commit=true",
            "a hosted consumer commits only what has been handled");
        Warn(
            service.TransactionalProducer is not null && IsSet("isolation.level", "read_uncommitted"),
            "isolation.level=read_uncommitted",
            "an exactly-once service reads only committed records");
    }

    public void Report(QueueServiceOptions queue, ShareConsumerOptions consumer)
    {
        ReportBackoff(queue.RetryPause, queue.RetryPauseMax);
        Warn(
            queue is { DeadLetters: false, DeadLetterAfter: not null },
            nameof(queue.DeadLetterAfter),
            "DeadLetters is off, so the group's share.delivery.count.limit decides");
        Warn(queue is { DeadLetters: false, DeadLetterRetention: not null }, nameof(queue.DeadLetterRetention), "DeadLetters is off");
        Warn(queue.Prefetch > consumer.MaxPollRecords, nameof(queue.Prefetch), "max.poll.records is lower, and limits it");
        Warn(
            IsSet("share.acquire.mode", "batch_optimized"),
            "share.acquire.mode=batch_optimized",
            "a queue service acquires only what Concurrency and Prefetch allow");
    }

    private void ReportBackoff(TimeSpan first, TimeSpan max) => Warn(
        first > max && first != new ConsumerServiceOptions().RetryPause,
        nameof(ConsumerServiceOptions.RetryPause),
        "RetryPauseMax is lower, and limits it");

    /// <summary>Only the service's own section counts, because the shared one is also for other clients.</summary>
    private bool IsSet(string key, string value) => KafkaProperties.Of(ClientKind.Consumer, [], section)
        .Exists(pair => KeyNames.Find(ClientKind.Consumer, pair.Key) == key && Spelling.Plain(pair.Value) == Spelling.Plain(value));

    private void Warn(bool isIneffective, string option, string reason)
    {
        if (isIneffective)
        {
            ConsumerServiceLog.WithoutEffect(logger, option, reason);
        }
    }
}
