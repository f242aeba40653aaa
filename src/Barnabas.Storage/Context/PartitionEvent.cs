using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Context;

/// <summary>Something that happened to a partition on this broker and that helps to explain its state. The log and <c>barnabas why</c> both show it.</summary>
internal abstract record PartitionEvent(TopicPartition Partition, LogLevel Level)
{
    /// <summary>What happened, without the name of the partition.</summary>
    public abstract string Text { get; }

    /// <summary>Goes only to the log.</summary>
    protected virtual Exception? Failure => null;

    /// <summary>What follows the name of the partition in the log.</summary>
    protected virtual string LogSuffix => $": {Text}";

    /// <summary>Logs the event, and passes it to an observer regardless of the log level.</summary>
    public void Report(ILogger logger, Action<PartitionEvent>? observer)
    {
        if (logger.IsEnabled(Level))
        {
            StorageLog.Event(logger, Level, Failure, Partition, LogSuffix);
        }

        observer?.Invoke(this);
    }
}
