using System.Collections.Concurrent;
using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Management;

/// <summary>
/// Records where each log ended after another broker was fenced. That broker gets no records from then on, so a log that
/// still reaches its end after a crash has all that the two have exchanged (decision 41). The files are not synced,
/// because a lost entry only costs that proof. One thread changes it; any may read.
/// </summary>
internal sealed class AbsentBrokers(LogManager manager, IDisk disk)
{
    private const string Prefix = "absent-broker-";

    private volatile Absence[] _absences = [];

    /// <summary>Called when the logs are loaded.</summary>
    public void Load()
    {
        foreach (LogDirectory directory in manager.Directories.Where(static directory => directory.IsOnline))
        {
            manager.Guarded(directory, () => Array.ForEach(disk.Files(directory.DirectoryPath), name => Load(directory, name)));
        }
    }

    /// <summary>Whether a follower must not get the records that were just read for it. Its epoch is -1 if unknown.</summary>
    public bool Contains(int brokerId, long brokerEpoch)
    {
        foreach (Absence absence in _absences)
        {
            if (absence.BrokerId == brokerId && absence.Epoch >= brokerEpoch)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The brokers, with their epochs, whose recorded end this log reaches.</summary>
    /// <param name="log">The log.</param>
    /// <param name="leaderEpoch">The last that had a leader. An older end proves nothing: other software may have led since.</param>
    public IEnumerable<(int BrokerId, long Epoch)> CoveredBy(PartitionLog log, int leaderEpoch) =>
        from absence in _absences
        where absence.Directory == manager.DirectoryOf(log) && log.Damage.From is null
        where log.LogEndOffset >= absence.EndOf(log, leaderEpoch)
        select (absence.BrokerId, absence.Epoch);

    /// <summary>Records the ends of logs that have every committed record, once in each leader epoch.</summary>
    public void Add(int brokerId, long epoch, IEnumerable<(PartitionLog Log, int LeaderEpoch)> logs)
    {
        foreach (var together in logs.GroupBy(one => manager.DirectoryOf(one.Log)).Where(static together => !together.Key.IsOverdue))
        {
            // This shuts the broker out, so it comes before the ends are read.
            Absence absence = GetOrAdd(together.Key, brokerId, epoch);
            Entry[] added =
                [.. from one in together where absence.EndOf(one.Log, one.LeaderEpoch) is null select Entry.Of(one.Log, one.LeaderEpoch)];
            if (added.Length > 0)
            {
                manager.Guarded(together.Key, () => Append(absence, added));
            }
        }
    }

    /// <summary>
    /// Forgets the brokers that are back. One that is back in the same epoch would make its file lie, so this waits for the
    /// disk before that broker is served.
    /// </summary>
    /// <param name="isFenced">Takes a broker and an epoch. Returns null if that is not its registration any more.</param>
    public void RemoveReturned(Func<int, long, bool?> isFenced)
    {
        foreach (Absence absence in _absences)
        {
            bool? fenced = isFenced(absence.BrokerId, absence.Epoch);
            if (absence.Directory.IsOnline && (fenced == false || (fenced is null && !absence.Directory.IsOverdue)))
            {
                manager.Guarded(absence.Directory, () => Delete(absence, syncs: fenced == false));
            }

            if (fenced is null || !absence.Directory.IsOnline)
            {
                Forget(absence);
            }
        }
    }

    /// <summary>Called at a clean stop, because the next software may not keep the files true.</summary>
    public void Clear() => RemoveReturned(static (_, _) => null);

    private static (Guid, int) KeyOf(PartitionLog log) => (log.TopicId, log.TopicPartition.Partition);

    private void Load(LogDirectory directory, string name)
    {
        if (name.StartsWith(Prefix, StringComparison.Ordinal) && name[Prefix.Length..].Split('-') is [var first, var second]
            && int.TryParse(first, CultureInfo.InvariantCulture, out int brokerId)
            && long.TryParse(second, CultureInfo.InvariantCulture, out long epoch))
        {
            Absence absence = GetOrAdd(directory, brokerId, epoch);
            absence.Take(MemoryMarshal.Cast<byte, Entry>(disk.ReadFile(absence.FilePath)));
        }
    }

    private Absence GetOrAdd(LogDirectory directory, int brokerId, long epoch)
    {
        Absence? absence = Array.Find(_absences, one => one.Directory == directory && one.BrokerId == brokerId && one.Epoch == epoch);
        if (absence is null)
        {
            absence = new Absence(directory, brokerId, epoch);
            _absences = [.. _absences, absence];
            Interlocked.MemoryBarrier();
        }

        return absence;
    }

    private void Append(Absence absence, ReadOnlySpan<Entry> entries)
    {
        using IDiskFile file = disk.Open(absence.FilePath, create: true);
        file.Write(MemoryMarshal.AsBytes(entries), file.Length / Entry.Bytes * Entry.Bytes);
        absence.Take(entries);
    }

    private void Delete(Absence absence, bool syncs)
    {
        absence.Ends.Clear();
        disk.DeleteFile(absence.FilePath);
        if (syncs)
        {
            absence.Directory.Syncer.SyncDirectory(absence.Directory.DirectoryPath);
        }

        Forget(absence);
    }

    private void Forget(Absence absence) => _absences = Array.FindAll(_absences, other => other != absence);

    private sealed record Absence(LogDirectory Directory, int BrokerId, long Epoch)
    {
        public ConcurrentDictionary<(Guid, int), Entry> Ends { get; } = [];

        public string FilePath => Path.Combine(Directory.DirectoryPath, $"{Prefix}{BrokerId}-{Epoch}");

        public long? EndOf(PartitionLog log, int leaderEpoch) =>
            Ends.TryGetValue(KeyOf(log), out Entry entry) && entry.LeaderEpoch == leaderEpoch ? entry.End : null;

        public void Take(ReadOnlySpan<Entry> entries)
        {
            foreach (Entry entry in entries)
            {
                if (entry.IsWhole)
                {
                    Ends[(entry.TopicId, entry.Partition)] = entry;
                }
            }
        }
    }

    [StructLayout(LayoutKind.Sequential, Size = Bytes)]
    private readonly record struct Entry(Guid TopicId, long End, int Partition, int LeaderEpoch, uint Checksum)
    {
        public const int Bytes = 40;

        public bool IsWhole => Checksum == ChecksumOf(End, Partition, LeaderEpoch);

        public static Entry Of(PartitionLog log, int leaderEpoch)
        {
            long end = log.LogEndOffset;
            int partition = log.TopicPartition.Partition;
            return new Entry(log.TopicId, end, partition, leaderEpoch, ChecksumOf(end, partition, leaderEpoch));
        }

        private static uint ChecksumOf(long end, int partition, int leaderEpoch) =>
            BitOperations.Crc32C(BitOperations.Crc32C(~(uint)partition, (uint)leaderEpoch), (ulong)end);
    }
}
