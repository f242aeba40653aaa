using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Management;

/// <summary>
/// Keeps the end of every log in the machine's memory, before anybody learns of it. If the logs still reach those ends
/// after a kill, the broker has lost nothing, and registers as after a clean stop. The ends are not on the logs' volume,
/// so they do not go back in time with one that is restored or remounted (decision 41). Thread-safe.
/// </summary>
internal sealed class RememberedEnds(LogManager manager, IHostMemory? memory, ILogger logger) : IDisposable
{
    private const long NoEpoch = -1;
    private const string Prefix = "barnabas-ends-";

    /// <summary>A cache line, so that appends to different logs do not slow each other down. Slot 0 is the header.</summary>
    private const int SlotBytes = 64;
    private const int FirstBytes = 64 * SlotBytes;

    // The header has the broker epoch, and two flags.
    private const int CompleteAt = 8;
    private const int VoidAt = 9;

    /// <summary>Taken before a log's append lock.</summary>
    private readonly Lock _gate = new();
    private readonly Dictionary<TopicPartition, int> _slots = [];
    private readonly Stack<int> _free = [];
    private volatile IDiskFile? _block;
    private volatile bool _isVoid;
    private volatile bool _hasGivenUp;
    private long _epoch = NoEpoch;

    /// <summary>The broker epoch of the last run if it was killed, and the logs have all that it wrote. Otherwise -1.</summary>
    public long ProvenEpoch { get; private set; } = NoEpoch;

    /// <summary>Another layout needs another name.</summary>
    private string? Name => manager.Directories[0].Meta?.DirectoryId is { } id ? Prefix + KafkaUuid.ToText(id) : null;

    /// <summary>Called when the logs are loaded.</summary>
    public void Check() => Use((host, name) =>
    {
        if (_isVoid || host.Read(name) is not { Length: >= SlotBytes } block || block[CompleteAt] == 0 || block[VoidAt] != 0)
        {
            return;
        }

        var logs = manager.Logs.ToLookup(static log => KeyOf(log.TopicPartition));
        Entry[] entries = MemoryMarshal.Cast<byte, Entry>(block.AsSpan(SlotBytes)).ToArray();
        int lacking = entries.Count(entry => entry.End > 0 && !logs[entry.Key].Any(entry.IsReachedBy));
        if (lacking > 0)
        {
            StorageLog.EndsLost(logger, lacking);
        }
        else if (!manager.Logs.Any(static log => log.WasDamaged || log.IsLost))
        {
            ProvenEpoch = BitConverter.ToInt64(block);
            StorageLog.EndsReached(logger);
        }
    });

    /// <summary>Remembers the ends from now on, for a registration. Called by one thread, which creates no log meanwhile.</summary>
    public void Begin(long brokerEpoch)
    {
        if (brokerEpoch == _epoch || _isVoid)
        {
            return;
        }

        _epoch = brokerEpoch;
        Use((host, name) =>
        {
            IDiskFile block = _block ?? Create(host, name);
            block.Write(BitConverter.GetBytes(brokerEpoch), 0);
            if (!_isVoid)
            {
                block.Write([1], CompleteAt);
            }
        });
    }

    /// <summary>Called before a log takes records as its partition's current one.</summary>
    public void Track(PartitionLog log) => Use((_, _) =>
    {
        if (_block is not { } block || _isVoid)
        {
            return;
        }

        if (!_slots.TryGetValue(log.TopicPartition, out int position))
        {
            position = _free.TryPop(out int free) ? free : (_slots.Count + 1) * SlotBytes;
            if (position >= block.Length)
            {
                block.SetLength(2 * block.Length);
            }

            _slots[log.TopicPartition] = position;
        }

        ulong key = KeyOf(log.TopicPartition);
        log.WatchEnd((end, epoch) => Write(block, position, new Entry(key, end, epoch)));
    });

    /// <summary>Called when a log is removed on purpose.</summary>
    public void Forget(PartitionLog log) => Use((_, _) =>
    {
        if (_block is { } block && _slots.Remove(log.TopicPartition, out int position))
        {
            log.WatchEnd(null);
            Write(block, position, default);
            _free.Push(position);
        }
    });

    /// <summary>Makes this run prove nothing. After a disk's failure, the cache may show records that it lacks. Takes no lock.</summary>
    public void Void()
    {
        _isVoid = true;
        Interlocked.MemoryBarrier();
        try
        {
            _block?.Write([1], VoidAt);
        }
        catch (IOException)
        {
            Discard();
        }
    }

    /// <summary>Called every few minutes, to remove what brokers have left that were killed and never came back.</summary>
    public void Tidy()
    {
        if (_block is not null)
        {
            memory!.Tidy(Prefix, Name!);
        }
    }

    /// <summary>Called after a clean stop, whose marker says the same.</summary>
    public void Delete() => Use(static (host, name) => host.Delete(name));

    public void Dispose() => _block?.Dispose();

    private static ulong KeyOf(TopicPartition partition) => XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(partition.ToString()));

    /// <summary>A failure costs the proof, and not the append.</summary>
    private void Write(IDiskFile block, int position, in Entry entry)
    {
        try
        {
            if (!_hasGivenUp)
            {
                block.Write(MemoryMarshal.AsBytes(new ReadOnlySpan<Entry>(in entry)), position);
            }
        }
        catch (IOException failure)
        {
            GiveUp(failure);
        }
    }

    private void GiveUp(IOException failure)
    {
        Void();
        _hasGivenUp = true;
        StorageLog.EndsNotRemembered(logger, failure.Message);
    }

    private void Discard()
    {
        try
        {
            memory!.Delete(Name!);
        }
        catch (IOException failure)
        {
            StorageLog.TaskFailed(logger, failure, "The deletion of outdated remembered ends");
        }
    }

    private IDiskFile Create(IHostMemory host, string name)
    {
        IDiskFile block = host.Create(name);
        try
        {
            block.SetLength(FirstBytes);
        }
        catch
        {
            block.Dispose();
            throw;
        }

        _block = block;
        foreach (PartitionLog log in manager.Logs)
        {
            Track(log);
        }

        return block;
    }

    private void Use(Action<IHostMemory, string> work)
    {
        if (memory is null || Name is not { } name)
        {
            return;
        }

        try
        {
            lock (_gate)
            {
                work(memory, name);
            }
        }
        catch (IOException failure)
        {
            GiveUp(failure);
        }
    }

    /// <summary>The hash of a partition's name, the end of its log, and the leader epoch of its last record.</summary>
    [StructLayout(LayoutKind.Sequential, Size = SlotBytes)]
    private readonly record struct Entry(ulong Key, long End, int Epoch)
    {
        public bool IsReachedBy(PartitionLog log) =>
            log.LogEndOffset >= End && (log.LocalLogStartOffset >= End || log.Epochs.EpochOf(End - 1) == Epoch);
    }
}
