using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Network.Brokers;
using Barnabas.Raft;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// Follows the committed metadata on every node: replays the metadata log, publishes each new image, and writes snapshots. <see cref="Image"/> is thread-safe;
/// everything else belongs to the controller loop.
/// </summary>
internal sealed class MetadataFollower(ControllerLoopOptions options, IQuorum quorum, Action<Action> post, TimeProvider time, ILogger logger)
{
    private readonly MetadataReplay _replay = new();
    private readonly List<IMetadataPublisher> _publishers = [];
    private volatile MetadataImage _image = MetadataImage.Empty;
    private volatile TopicsImage _topicsBeforeStart = TopicsImage.Empty;
    private long _bytesSinceSnapshot;
    private long _lastSnapshotMs = time.MonotonicMs;

    /// <summary>The latest committed metadata.</summary>
    public MetadataImage Image => _image;

    /// <summary>The end of the log that this node had before its start.</summary>
    public long EndBeforeStart { private get; init; }

    /// <summary>The topics according to the part of the log that this node had before its start. Thread-safe.</summary>
    public TopicsImage TopicsBeforeStart => _topicsBeforeStart;

    /// <summary>The state after everything committed so far, which a new active controller starts from.</summary>
    public MetadataReplay Replayed => _replay;

    /// <summary>Whether subscribers are notified of changes, which starts once the metadata is loaded.</summary>
    public bool IsPublishing { get; private set; }

    /// <summary>Completes when no snapshot is being written.</summary>
    public Task Snapshots { get; private set; } = Task.CompletedTask;

    /// <summary>Whether enough was replayed since the last snapshot, or that one is too old, and the next can start.</summary>
    public bool IsSnapshotDue
    {
        get
        {
            bool isDue = _bytesSinceSnapshot >= options.MaxBytesBetweenSnapshots
                || (options.MaxSnapshotIntervalMs > 0 && _bytesSinceSnapshot > 0 && Now - _lastSnapshotMs >= options.MaxSnapshotIntervalMs);

            // The image does not have the records of an open transaction, so a snapshot of it would lose them.
            return isDue && Snapshots.IsCompleted && !_replay.InTransaction;
        }
    }

    private long Now => time.MonotonicMs;

    public void Subscribe(IMetadataPublisher publisher) => _publishers.Add(publisher);

    /// <summary>Starts over from a snapshot, which replaces everything replayed so far.</summary>
    public void Load(Snapshot snapshot)
    {
        _replay.Load(snapshot.Records, new MetadataProvenance(snapshot.Id.Offset - 1, snapshot.Id.Epoch, snapshot.Timestamp));
        options.Threads.Charge(snapshot.Records.Count);
        _bytesSinceSnapshot = 0;
        if (IsPublishing)
        {
            // A snapshot does not list the topics, replicas and settings that were removed since the last image.
            Publish(ImageDifference.Between(_image, _replay.Image));
        }
        else
        {
            SetImage(_replay.Image);
        }
    }

    /// <summary>Replays a batch that was read from the log.</summary>
    public void Replay(QuorumBatch batch)
    {
        // A snapshot may end within a batch, so the records that it already contains are skipped.
        int known = (int)Math.Clamp(_image.Provenance.LastOffset + 1 - batch.BaseOffset, 0, batch.Records.Count);
        if (known < batch.Records.Count)
        {
            Replay([.. batch.Records.Skip(known).Select(MetadataRecordCodec.Decode)], batch.BaseOffset + known, batch.Epoch, batch.Timestamp, batch.SizeInBytes);
        }
    }

    /// <summary>Replays committed records, and publishes what they change.</summary>
    public void Replay(IReadOnlyList<VersionedRecord> records, long baseOffset, int epoch, long timestamp, long bytes)
    {
        _bytesSinceSnapshot += bytes;
        _replay.ReplayMerged(records, baseOffset, epoch, timestamp, Publish);
        options.Threads.Charge(records.Count);
    }

    /// <summary>
    /// Publishes a committed change that this node's controller has already worked out, so that both share one image. Returns false
    /// if its records have to be replayed instead, as after a transaction of several batches.
    /// </summary>
    public bool TryAdopt(MetadataChange? change, long bytes)
    {
        if (change is not { Delta.IsEmpty: false } known || _replay.InTransaction || !ReferenceEquals(known.Delta.Image, _replay.Image))
        {
            return false;
        }

        _bytesSinceSnapshot += bytes;
        _replay.Reset(known.Image);
        Publish(known);
        return true;
    }

    /// <summary>Publishes everything that is committed as one change from the empty image, and every later change as it happens.</summary>
    public void StartPublishing()
    {
        IsPublishing = true;
        Publish(WholeImage.AsChange(_replay.Image));
    }

    /// <summary>Publishes unchanged partitions again, for subscribers that could not apply them the first time.</summary>
    public void PublishAgain(IReadOnlyCollection<(Guid TopicId, int Partition)> partitions) => Publish(WholeImage.Repeat(_image, partitions));

    /// <summary>Starts to write a snapshot on another thread if <see cref="IsSnapshotDue"/>.</summary>
    public void SnapshotIfDue()
    {
        if (IsSnapshotDue)
        {
            _bytesSinceSnapshot = 0;
            _lastSnapshotMs = Now;
            MetadataImage image = _image;
            Snapshots = options.Threads.Run("metadata snapshot", () => WriteSnapshot(image));
        }
    }

    private void SetImage(MetadataImage image)
    {
        _image = image;
        if (image.Provenance.LastOffset < EndBeforeStart)
        {
            _topicsBeforeStart = image.Topics;
        }
    }

    private void Publish(MetadataChange change)
    {
        SetImage(change.Image);
        if (IsPublishing)
        {
            foreach (IMetadataPublisher publisher in _publishers)
            {
                publisher.OnMetadataChange(change);
            }
        }
    }

    private void WriteSnapshot(MetadataImage image)
    {
        MetadataProvenance provenance = image.Provenance;
        try
        {
            IEnumerable<ReadOnlyMemory<byte>> records = ImageWriter.Write(image).Select(r => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(r));
            OffsetAndEpoch id = quorum.WriteSnapshot(provenance.LastOffset, provenance.LastEpoch, provenance.LastTimestamp, records);
            post(() =>
            {
                quorum.CompleteSnapshot(id);
                ControllerLog.SnapshotWritten(logger, id.Offset, id.Epoch);
            });
        }
        catch (SyncFailedException failure)
        {
            // The metadata log is on the same disk, so this stops the node as a failure of its own sync would.
            post(() => throw new IOException($"A snapshot of the metadata could not be written: {failure.Message}", failure));
        }
        catch (Exception e)
        {
            ControllerLog.SnapshotFailed(logger, e, provenance.LastOffset);
        }
    }
}
