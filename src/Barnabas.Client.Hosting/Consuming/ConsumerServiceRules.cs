using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Refuses options that cannot work, with a <see cref="ClientConfigurationException"/> that keeps the host from starting. Stateless.</summary>
internal static class ConsumerServiceRules
{
    /// <summary>The longest time that a timer accepts.</summary>
    private const int MaxTimeoutDays = 49;

    public static void Check(ConsumerServiceOptions service, ConsumerOptions consumer)
    {
        Refuse((service.Pattern is null) == (service.Topics.Count == 0), "A hosted consumer needs either Topics or a Pattern to subscribe to.");
        Refuse(string.IsNullOrEmpty(consumer.GroupId), "group.id is not set. A hosted consumer needs a group to commit its offsets.");
        Refuse(service.RetryPause < TimeSpan.Zero || service.RetryPauseMax < TimeSpan.Zero, "RetryPause and RetryPauseMax must not be negative.");
        CheckHandlerTimeout(service.HandlerTimeout);
        CheckSlowHandlerThreshold(service.SlowHandlerThreshold);
        CheckDeadLetterRetention(service.DeadLetterRetention);
    }

    public static void CheckDeadLetterRetention(TimeSpan? retention) => Refuse(
        retention != Timeout.InfiniteTimeSpan && retention < TimeSpan.FromMilliseconds(1),
        $"DeadLetterRetention is {retention}, but must be at least a millisecond, or Timeout.InfiniteTimeSpan.");

    public static void CheckSlowHandlerThreshold(TimeSpan? threshold) =>
        Refuse(threshold <= TimeSpan.Zero, $"SlowHandlerThreshold is {threshold}, but must be above zero.");

    public static void CheckHandlerTimeout(TimeSpan timeout) => Refuse(
        timeout != Timeout.InfiniteTimeSpan && timeout.TotalDays is <= 0 or > MaxTimeoutDays,
        $"HandlerTimeout is {timeout}, but must be above zero and at most {MaxTimeoutDays} days, or Timeout.InfiniteTimeSpan.");

    public static void CheckForBatches(ConsumerServiceOptions service)
    {
        string? option = service switch
        {
            { Concurrency: not 1 } => nameof(service.Concurrency),
            { Retries: not 0 } => nameof(service.Retries),
            { RetryTopicDelays.Count: > 0 } => nameof(service.RetryTopicDelays),
            { DeadLetters: true } => nameof(service.DeadLetters),
            { RetryIf: not null } => nameof(service.RetryIf),
            _ => null,
        };
        Refuse(
            option is not null,
            $"{option} needs a handler of single records: use AddKafkaConsumerService<TKey, TValue>(...).Handle(...). "
            + "A handler of batches gets one batch at a time, and decides about failures in OnFailureAsync.");
    }

    public static void CheckForSingleRecords(ConsumerServiceOptions service, ConsumerOptions consumer)
    {
        bool isTransactional = service.TransactionalProducer is not null;
        Refuse(service.Concurrency < 1, $"Concurrency is {service.Concurrency}, but must be 1 or more.");
        Refuse(!Enum.IsDefined(service.Ordering), $"Ordering is {service.Ordering}, but must be ByKey or ByPartition.");
        Refuse(service.Retries < 0, $"Retries is {service.Retries}, but must be 0 or more.");
        Refuse(service.RetryTopicDelays.Any(static delay => delay < TimeSpan.Zero), "RetryTopicDelays must not be negative.");
        Refuse(
            service.RetryTopicDelays.Count > 0 && !service.DeadLetters,
            "RetryTopicDelays needs DeadLetters = true, for the records that fail in the last retry topic.");
        Refuse(
            isTransactional && service.Concurrency > 1,
            "Concurrency cannot be combined with a TransactionalProducer, because a producer has one transaction at a time. "
            + "Add the service several times instead, each with a producer of its own.");
        Refuse(
            isTransactional && service.RetryTopicDelays.Count > 0,
            "RetryTopicDelays cannot be combined with a TransactionalProducer. Use Retries and DeadLetters.");
        Refuse(
            (!isTransactional || service.DeadLetters) && !consumer.Interceptors.IsDefaultOrEmpty,
            "Interceptors need a handler of batches. For handlers of single records the consumer reads bytes, which are deserialized after the poll.");
    }

    private static void Refuse(bool isWrong, string message)
    {
        if (isWrong)
        {
            throw new ClientConfigurationException(message);
        }
    }
}
