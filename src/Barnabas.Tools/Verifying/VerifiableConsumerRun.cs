using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Verifying;

/// <summary>
/// One run. It reads, prints, commits what was printed, and shuts down cleanly when it has enough records or is stopped. One thread prints everything, because
/// rebalances are reported within polls. Owned by the tool.
/// </summary>
internal sealed class VerifiableConsumerRun(Invocation run, string topic, long max, bool commits, bool isVerbose) : IConsumerRebalanceListener
{
    private static readonly TimeSpan MaxPoll = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CloseBound = TimeSpan.FromSeconds(30);

    private readonly EventLines _events = new(run.Context);
    private long _consumed;

    private bool HasEnough => max >= 0 && _consumed >= max;

    public async Task<int> RunAsync(ConsumerOptions options)
    {
        _events.Write("startup_complete");
        var consumer = new KafkaConsumer<string?, string?>(options);
        bool isStopped = false;
        try
        {
            consumer.Subscribe([topic], this);
            isStopped = await ReadAsync(consumer).ConfigureAwait(false);
        }
        finally
        {
            if (isStopped)
            {
                _events.Write("shutdown_requested");
            }

            await consumer.CloseAsync(CloseBound).ConfigureAwait(false);
            _events.Write("shutdown_complete");
        }

        if (!isStopped)
        {
            // Kafka's tool prints this whenever its process exits.
            _events.Write("shutdown_requested");
        }

        return 0;
    }

    public Task OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions) => TellAsync("partitions_assigned", partitions);

    public Task OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions) => TellAsync("partitions_revoked", partitions);

    /// <summary>Reads records. Returns true if it was stopped, false if it reached the record limit.</summary>
    private async Task<bool> ReadAsync(KafkaConsumer<string?, string?> consumer)
    {
        while (!HasEnough)
        {
            var records = await consumer.PollAsync(MaxPoll, run.Cancellation).AsTask().UnlessStoppedAsync(run.Cancellation).ConfigureAwait(false);
            if (records is null)
            {
                return true;
            }

            if (records.Count == 0)
            {
                continue;
            }

            var offsets = Tell(records);
            if (commits)
            {
                await CommitAsync(consumer, offsets).ConfigureAwait(false);
            }
        }

        return false;
    }

    /// <summary>Prints records and returns the offsets to commit.</summary>
    private Dictionary<TopicPartition, OffsetAndMetadata> Tell(ConsumerRecords<string?, string?> records)
    {
        List<(TopicPartition Partition, long Count, long First, long Last)> parts = [];
        foreach (var part in records.GroupBy(static record => record.TopicPartition))
        {
            ConsumerRecord<string?, string?>[] taken = [.. max < 0 ? part : part.Take((int)Math.Min(int.MaxValue, max - _consumed))];
            if (taken.Length == 0)
            {
                break;
            }

            _consumed += taken.Length;
            parts.Add((part.Key, taken.Length, taken[0].Offset, taken[^1].Offset));
            if (isVerbose)
            {
                Array.ForEach(taken, _events.WriteRecord);
            }
        }

        _events.Write("records_consumed", json =>
        {
            json.WriteNumber("count", records.Count);
            EventLines.WritePartitions(json, "partitions", parts, static part => part.Partition, part =>
            {
                json.WriteNumber("count", part.Count);
                json.WriteNumber("minOffset", part.First);
                json.WriteNumber("maxOffset", part.Last);
            });
        });
        return parts.ToDictionary(static part => part.Partition, static part => new OffsetAndMetadata(part.Last + 1));
    }

    /// <summary>Commits offsets. The end of the run does not cancel this, because whatever was printed must be committed.</summary>
    private async Task CommitAsync(KafkaConsumer<string?, string?> consumer, Dictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        KafkaException? error = null;
        try
        {
            await consumer.CommitAsync(offsets, CancellationToken.None).ConfigureAwait(false);
        }
        catch (KafkaException e) when (!e.IsFatal)
        {
            error = e;
        }

        _events.Write("offsets_committed", json =>
        {
            EventLines.WritePartitions(json, "offsets", offsets, static pair => pair.Key, pair => json.WriteNumber("offset", pair.Value.Offset));
            if (error is not null)
            {
                json.WriteString("error", error.Message);
            }

            json.WriteBoolean("success", error is null);
        });
    }

    private Task TellAsync(string name, IReadOnlyCollection<TopicPartition> partitions)
    {
        _events.Write(name, json => EventLines.WritePartitions(json, "partitions", partitions, static partition => partition));
        return Task.CompletedTask;
    }
}
