using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Producing.Partitioning;
using Barnabas.Client.Records;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Producing;

/// <summary>
/// Puts serialized records into the accumulator: immediately if possible; otherwise they queue by topic until there is metadata and buffer memory, for up to
/// <c>max.block.ms</c>. The queued records may take up to <c>buffer.memory</c> in addition to the batches. Thread-safe.
/// </summary>
internal sealed class RecordAppender(ProducerOptions options, ClusterClient cluster, RecordAccumulator accumulator, IPartitioner partitioner, CancellationToken closing)
{
    /// <summary>The approximate memory in bytes of a queued send besides its record: tasks, timers, its place in the queue.</summary>
    private const int OverheadBytes = 1024;

    private readonly BufferMemory _line = new(options.BufferMemory);

    /// <summary>Appends a record if metadata and memory are available now and no other send is queued; otherwise returns false.</summary>
    public bool TryAppend(RecordScratch record, object? receiver, TopicQueues topic)
    {
        CheckSize(record);
        if (topic.HasWaiting)
        {
            return false;
        }

        ClusterView view = cluster.View;
        int reserved = 0;
        return topic.Find(view) is { } found && !(record.Partition >= found.Partitions.Length) && TryAppend(record, receiver, topic, found, view, ref reserved);
    }

    /// <summary>
    /// Counts a queued record towards the memory limit for waiting records, so that its caller need not block. Returns the
    /// record's wait, or null if the waiting records are at their limit.
    /// </summary>
    public Task? TryDetach(Task appending, int recordBytes)
    {
        int bytes = WaitingBytesOf(recordBytes);
        return _line.TryReserve(bytes) ? WaitAsync() : null;

        async Task WaitAsync()
        {
            try
            {
                await appending.ConfigureAwait(false);
            }
            finally
            {
                _line.Release(bytes);
            }
        }
    }

    /// <summary>Whether the metadata lacks the topic, or the partition if one is given.</summary>
    public bool LacksMetadata(TopicQueues topic, int? partition) =>
        topic.Find(cluster.View) is not { Error: ErrorCode.None } found || partition >= found.Partitions.Length;

    /// <summary>Appends a record when its turn comes. The record has its place in the queue before this method first returns.</summary>
    /// <param name="record">The record; the queue owns it from here on.</param>
    /// <param name="receiver">The receiver of the outcome, once the record is appended.</param>
    /// <param name="topic">The topic to send to.</param>
    /// <param name="serializing">Completes when the record is serialized.</param>
    /// <param name="isBounded">Whether the record counts towards the memory limit for queued records. If the limit is reached, this method blocks the calling
    /// thread, because a caller that awaits none of its sends would otherwise pile up records without limit.</param>
    /// <param name="cancellation">Cancels the wait; the record is then not sent.</param>
    /// <param name="aborted">Cancelled if the record's transaction is aborted.</param>
    public async Task AppendAsync(
        RecordScratch record, object? receiver, TopicQueues topic, Task serializing, bool isBounded, CancellationToken cancellation, CancellationToken aborted)
    {
        using var deadline = new SendDeadline(options, hasRecord: true, cancellation, closing, aborted);
        record.QueuedMs = options.IsDeliveryTimeoutSet ? options.Time.MonotonicMs : null;
        int counted = 0;
        bool lacksMetadata = false;
        bool isWaiting = false;
        int reserved = 0;
        try
        {
            if (isBounded)
            {
                int bytes = WaitingBytesOf(record.Capacity);
                if (!_line.TryReserve(bytes))
                {
                    Blocking.Wait(() => _line.ReserveAsync(bytes, deadline.Token));
                }

                counted = bytes;
            }

            lacksMetadata = LacksMetadata(topic, record.Partition);
            topic.BeginWait(lacksMetadata);
            isWaiting = true;

            // The sends ahead have earlier deadlines. One of them may wait in vain for its own partition, which must not fail this one.
            await topic.Turn.WaitAsync(deadline.Interrupted).ConfigureAwait(false);
            try
            {
                await serializing.WaitAsync(deadline.Token).ConfigureAwait(false);
                CheckSize(record);
                while (true)
                {
                    TopicView view = await RequireTopicAsync(topic.Name, record.Partition ?? RecordMetadata.UnknownPartition, deadline).ConfigureAwait(false);
                    if (TryAppend(record, receiver, topic, view, cluster.View, ref reserved))
                    {
                        return;
                    }

                    // The size of a new batch may have grown or shrunk in the meantime.
                    int needed = Math.Max(RecordAccumulator.BatchBytes(record, topic), reserved);
                    Task memory = accumulator.Memory.ReserveAsync(needed - reserved, deadline.Token);
                    // Wake the loop: while a send waits for memory, it sends batches without lingering.
                    accumulator.Wake();
                    await memory.ConfigureAwait(false);
                    reserved = needed;
                }
            }
            finally
            {
                topic.Turn.Release();
            }
        }
        catch (OperationCanceledException e)
        {
            string cause = serializing.IsCompleted ? "there was no metadata for the topic or no room in buffer.memory" : "the serializer was still waiting";
            throw deadline.Explain(e, $"{topic.Name}: {cause}", cluster.LastMetadataError);
        }
        finally
        {
            if (isWaiting)
            {
                topic.EndWait(lacksMetadata);
            }

            if (reserved > 0)
            {
                accumulator.Memory.Release(reserved);
            }

            if (counted > 0)
            {
                _line.Release(counted);
            }
        }
    }

    /// <summary>Completes when all sends that are queued now have left the queue, and the loop knows of their failures.</summary>
    public async Task WaitForQueuedSendsAsync(CancellationToken cancellation)
    {
        await WaitForReportsAsync(cancellation).ConfigureAwait(false);
        foreach (TopicQueues topic in accumulator.Topics)
        {
            if (topic.HasWaiting)
            {
                await topic.Turn.WaitAsync(cancellation).ConfigureAwait(false);
                topic.Turn.Release();
            }
        }
    }

    /// <summary>Waits for the <see cref="TopicQueues.LastReport"/> of every topic.</summary>
    public async Task WaitForReportsAsync(CancellationToken cancellation)
    {
        foreach (TopicQueues topic in accumulator.Topics)
        {
            await topic.LastReport.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the topic's metadata; waits until it is known.</summary>
    /// <exception cref="KafkaException">The topic does not exist, or the client is not authorized to see it.</exception>
    public async Task<TopicView> FindTopicAsync(string name, CancellationToken cancellation)
    {
        using var deadline = new SendDeadline(options, hasRecord: false, cancellation, closing);
        TopicQueues queues = accumulator.Topic(name);
        // Marks the topic as in use during the wait, so that its metadata is kept.
        queues.BeginWait();
        try
        {
            return await RequireTopicAsync(name, RecordMetadata.UnknownPartition, deadline).ConfigureAwait(false);
        }
        finally
        {
            queues.EndWait();
        }
    }

    private int WaitingBytesOf(int recordBytes) => (int)Math.Min(options.BufferMemory, (long)recordBytes + OverheadBytes);

    private bool TryAppend(RecordScratch record, object? receiver, TopicQueues topic, TopicView view, ClusterView clusterView, ref int reserved) =>
        accumulator.TryAppend(record, receiver, topic, view, record.Partition ??= Choose(record, view, clusterView), ref reserved);

    private int Choose(RecordScratch record, TopicView topic, ClusterView view)
    {
        int partition = partitioner.Partition(new()
        {
            Topic = topic,
            Cluster = view,
            HasKey = record.KeySize >= 0,
            Key = record.Key,
            HasValue = record.ValueSize >= 0,
            Value = record.Value,
        });
        return partition == IPartitioner.Any || (uint)partition < (uint)topic.Partitions.Length
            ? partition
            : throw new KafkaException(ErrorCode.InvalidPartitions, $"The partitioner chose partition {partition} of {topic.Name}, which has {topic.Partitions.Length}.");
    }

    private void CheckSize(RecordScratch record)
    {
        int size = RecordAccumulator.SizeAlone(record);
        if (size > options.MaxRequestSize && !record.IgnoresMaxRequestSize)
        {
            throw new KafkaException(
                ErrorCode.MessageTooLarge,
                $"The record takes {size} bytes, more than max.request.size, which is {options.MaxRequestSize}. "
                + "Raise that setting, and also the topic's max.message.bytes.");
        }

        if (size > options.BufferMemory)
        {
            throw new KafkaException(ErrorCode.MessageTooLarge, $"The record takes {size} bytes, more than buffer.memory, which is {options.BufferMemory}.");
        }
    }

    /// <summary>Returns the topic's metadata once it includes the given partition; -1 for any.</summary>
    private async ValueTask<TopicView> RequireTopicAsync(string name, int partition, SendDeadline deadline)
    {
        string[] names = [name];
        while (true)
        {
            ClusterView view;
            try
            {
                view = await cluster.RequireTopicsAsync(names, deadline.Token).ConfigureAwait(false);
                if (view.FindTopic(name) is { } topic)
                {
                    if (topic.Error != ErrorCode.None && topic.Partitions.IsEmpty)
                    {
                        throw new KafkaException(topic.Error, $"{name}: {ErrorTable.Get(topic.Error).Message}");
                    }

                    if (partition < topic.Partitions.Length)
                    {
                        return topic;
                    }
                }

                await cluster.RefreshAsync(deadline.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException e)
            {
                throw deadline.Explain(e, partition < 0 ? $"{name} is not in the metadata" : $"Partition {partition} of {name} is not in the metadata", cluster.LastMetadataError ?? WhyMissing(name));
            }
        }
    }

    private string? WhyMissing(string topic) => cluster.View.FindTopic(topic) switch
    {
        null => null,
        { Error: ErrorCode.UnknownTopicOrPartition } => "the topic does not exist; create it, or let the brokers do it (auto.create.topics.enable).",
        { Error: not ErrorCode.None and var error } => ErrorTable.Get(error).Message,
        { Partitions.Length: var count } => $"the last one is {count - 1}.",
    };
}
