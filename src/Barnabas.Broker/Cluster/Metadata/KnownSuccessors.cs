using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Sickness;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// The leaders that have succeeded this broker, according to the responses to its heartbeats. A broker whose disk hangs
/// cannot store those elections, but must not name itself to clients any more. Thread-safe.
/// </summary>
internal sealed class KnownSuccessors(int brokerId)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(Guid TopicId, int Partition), Succession> _unapplied = [];
    private volatile bool _hasAny;
    private (MetadataImage Original, MetadataImage Corrected)? _cached;

    /// <summary>Returns false if the succession is known already.</summary>
    public bool Add(Succession succession)
    {
        lock (_gate)
        {
            var key = (succession.TopicId, succession.Partition);
            if (_unapplied.TryGetValue(key, out Succession known) && known.LeaderEpoch >= succession.LeaderEpoch)
            {
                return false;
            }

            _unapplied[key] = succession;
            _cached = null;
            _hasAny = true;
            return true;
        }
    }

    /// <summary>Returns an image with the successors as leaders. It is meant only for clients.</summary>
    public MetadataImage Correct(MetadataImage image)
    {
        if (!_hasAny)
        {
            return image;
        }

        lock (_gate)
        {
            if (!ReferenceEquals(_cached?.Original, image))
            {
                List<VersionedRecord> records = RecordsFor(image);
                _cached = records.Count == 0 ? null : (image, image.After(records));
                _hasAny = records.Count > 0;
            }

            return _cached?.Corrected ?? image;
        }
    }

    private List<VersionedRecord> RecordsFor(MetadataImage image)
    {
        List<VersionedRecord> records = [];
        var version = image.Features.MetadataVersion;
        foreach (var (key, succession) in _unapplied)
        {
            if (image.Topics.Partition(key.TopicId, key.Partition) is not { } partition || partition.LeaderEpoch >= succession.LeaderEpoch)
            {
                _unapplied.Remove(key);
                continue;
            }

            PartitionRegistration corrected = partition with
            {
                Leader = succession.Leader,
                LeaderEpoch = succession.LeaderEpoch,
                Isr = [.. partition.Isr.Remove(brokerId).Union([succession.Leader])],
            };
            records.Add(new VersionedRecord(corrected.ToRecord(key.TopicId, key.Partition, version), version.PartitionRecordVersion));
        }

        return records;
    }
}
