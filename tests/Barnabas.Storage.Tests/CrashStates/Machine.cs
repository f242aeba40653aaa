using Barnabas.Protocol.Errors;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>Runs operations on a log, keeps the ledger of what a crash may leave, and records the disk after each step. For one sequence.</summary>
internal sealed class Machine
{
    private static readonly CompactionOptions SmallCompaction = new() { KeyTableBytes = 4096, BufferBytes = 1024 };

    private readonly Scenario _scenario;
    private CrashDisk _disk = new(DiskState.Empty);
    private StorageProcess? _process;
    private Fault _fault;
    private List<Moment>? _moments;
    private int _epoch;
    private int _starts;

    /// <param name="scenario">The settings and the first operations.</param>
    public Machine(Scenario scenario)
    {
        _scenario = scenario;
        Start(DiskState.Empty);
        foreach (Operation operation in scenario.Setup)
        {
            Run(operation);
        }
    }

    public Ledger Ledger { get; private set; } = Ledger.Of(generation: 1);

    /// <summary>The first thing that went wrong without a crash.</summary>
    public Violation? Violation { get; private set; }

    /// <summary>The steps of the last operation.</summary>
    public List<CrashDisk.Step> Steps { get; } = [];

    /// <summary>Whether the log can be used without a restart.</summary>
    public bool IsUp => _process is { IsHealthy: true } && !_disk.IsCutOff;

    public DiskState Disk => _disk.State;

    /// <summary>Whether some records are durable only in the journal.</summary>
    public bool DependsOnJournal => Log.DurableEnd > Log.RecoveryPoint;

    private PartitionLog Log => _process!.Log ?? throw new IOException("The log is offline.");

    private History Current
    {
        get => Ledger.Current;
        set => Ledger = Ledger with { Current = value };
    }

    /// <summary>Identifies the state by all that can be seen from outside.</summary>
    public ulong Hash() => Inode.Mix(
        Inode.Mix(Disk.Hash(), (ulong)Log.DurableEnd),
        Inode.HashOf($"{Ledger} {_process?.WaitingWork} {Log.RecoveryPoint} {Log.LogStartOffset} {Log.LocalLogStartOffset} {Log.HighWatermark} {Log.Epochs.LatestEpoch}"));

    /// <param name="operation">The operation.</param>
    /// <param name="fault">What goes wrong during it.</param>
    /// <param name="moments">Receives the moment after each step, and the one after the operation.</param>
    public void Run(Operation operation, Fault fault = default, List<Moment>? moments = null)
    {
        _fault = fault;
        _moments = moments;
        Steps.Clear();
        _disk.Begin(fault);
        try
        {
            Apply(operation);
        }
        catch (IOException) when (fault.Kind != FaultKind.None)
        {
            // The fault is allowed to fail the operation. What it has left is judged below.
        }
        catch (Exception failure)
        {
            Violation ??= Violation.Of(failure);
        }

        EndFault();
        if (IsUp)
        {
            Conclude(hadFault: fault.Kind != FaultKind.None);
        }
        else if (fault.Kind == FaultKind.None)
        {
            Violation ??= new Violation("a healthy disk is offline", "");
        }

        moments?.Add(new Moment(Disk, Ledger, "the end"));
    }

    /// <summary>A clean stop.</summary>
    public void Stop()
    {
        long start = Log.LogStartOffset;
        _process!.Manager.Shutdown(brokerEpoch: 1);
        if (_fault.Kind == FaultKind.None)
        {
            Ledger = Ledger.Settled();
            Current = Current with { Durable = Current.End, DurableStart = start };
        }
    }

    private static void Require(ErrorCode error)
    {
        if (error != ErrorCode.None)
        {
            throw new IOException($"The operation failed with {error}.");
        }
    }

    private void Apply(Operation operation)
    {
        long start = _process?.Log?.LogStartOffset ?? 0;
        StoredBatch[] batches = [.. Current.Entries.Select(static entry => entry.Batch).Where(batch => batch.Last >= start)];
        long localStart = _process?.Log?.LocalLogStartOffset ?? 0;
        StoredBatch[] local = Array.FindAll(batches, batch => batch.Last >= localStart);
        Action apply = operation switch
        {
            Operation.Append => () => Lead(StoredBatch.Kinds.Idempotent),
            Operation.Follow => Follow,
            Operation.Transact => Transact,
            Operation.Roll => () => Require(Log.Roll()),
            Operation.FollowAndRoll => (Action)Follow + (() => Require(Log.Roll())),
            Operation.Flush => Flush,
            Operation.Acknowledge => (Action)(() => Lead(StoredBatch.Kinds.Idempotent)) + AwaitFlush,
            Operation.Confirm => (Action)Follow + AwaitFlush,
            Operation.BeginConfirm => (Action)Follow + (() => _process!.BeginFlush()),
            Operation.ConfirmOverlapping => () => ConfirmDuring(Overtake),
            Operation.ReplaceInRound => () => ConfirmDuring(Each(Operation.ReplaceLast)),
            Operation.EraseJournal => EraseJournal,
            Operation.UseJournal => Each(Operation.Acknowledge, Operation.Background, Operation.Confirm),
            Operation.ReplaceLast => Each(Operation.CutLast, Operation.Follow, Operation.Flush),
            Operation.ReplaceSegment => ReplaceSegment,
            Operation.SavePoint => _process!.SavePoint,
            Operation.CheckSkipped => _process!.CheckSkipped,
            Operation.CutLast when batches.Length > 0 => () => Cut(batches[^1].First, waits: true),
            Operation.CutToFirst when batches.Length > 1 => () => Cut(batches[0].Last + 1, waits: true),
            Operation.StartOverAhead => () => StartOver(Log.LogEndOffset + 10, waits: true),
            Operation.StartOverBehind => () => StartOver(1, waits: true),
            Operation.BeginCut when batches.Length > 0 => () => Cut(batches[^1].First, waits: false),
            Operation.BeginStartOverAhead => () => StartOver(Log.LogEndOffset + 10, waits: false),
            Operation.BeginStartOverBehind => () => StartOver(1, waits: false),
            Operation.SetLastAside when local.Length > 0 => () => SetAside(local[^1..], isFull: false),
            Operation.SetRestAside when local.Length > 1 => () => SetAside(local[1..], isFull: false),
            Operation.SetAllAside when local.Length > 0 => () => SetAside(local, isFull: false),
            Operation.EmptyIntoStray when local.Length > 1 => () => SetAside(local[1..], isFull: true),
            Operation.TrimStrays => _process!.TrimStrays,
            Operation.DeleteRecords when batches.Length > 0 => () => DeleteRecords(batches[^1].Last),
            Operation.ExpireFirst => () => Expire(keptBytes: Log.ActiveSegmentSize + 1),
            Operation.ExpireAll => () => Expire(keptBytes: 0),
            Operation.ExpireLocally => ExpireLocally,
            Operation.SkipRemote => () => SkipRemote(waits: true),
            Operation.BeginSkipRemote => () => SkipRemote(waits: false),
            Operation.Compact => Compact,
            Operation.Checkpoint => Checkpoint,
            Operation.Background => _process!.RunBackground,
            Operation.Recreate => Recreate,
            Operation.Copy => () => Require(_process!.CopyLog()),
            Operation.Move => () => Require(_process!.TryMove() ? ErrorCode.None : ErrorCode.KafkaStorageError),
            Operation.CancelMove => _process!.CancelMove,
            Operation.Restart => Restart,
            Operation.Kill => () => Start(Disk),
            Operation.LoseUnsynced => () => Start(Disk.AfterPowerCut(keepsNames: false, static file => file.Extremes[1])),
            Operation.LoseBytes => () => Start(Disk.AfterPowerCut(keepsNames: true, static file => file.Extremes[1])),
            Operation.LosePages => () => Start(Disk.AfterPowerCut(keepsNames: true, static file => file.Extremes[2])),
            Operation.LoseCheckpoints => LoseCheckpoints,
            _ => static () => { }
            ,
        };
        apply();
    }

    private Action Each(params Operation[] operations) => () => Array.ForEach(operations, Apply);

    private void EndFault()
    {
        Steps.AddRange(_disk.Steps);
        _disk.Begin(default);
    }

    private void Conclude(bool hadFault)
    {
        if (hadFault)
        {
            Adopt();
        }

        // The log's own claim is a promise too: the broker acknowledges records by it.
        Current = Current with { Durable = Math.Max(Current.Durable, Log.DurableEnd) };
    }

    private void Adopt()
    {
        Observation seen = Observation.Of(Log, _scenario, _disk);
        Violation ??= Ledger.Judge(seen);
        if (Violation is null)
        {
            Ledger = Ledger.Adopting(seen);
        }

        // Records that replace lost ones are of a later epoch.
        _epoch++;
    }

    private void Lead(StoredBatch.Kinds kind)
    {
        var batch = new StoredBatch(Log.LogEndOffset, _epoch, kind);
        Current = Current.With(batch);
        Require(Log.AppendAsLeader(batch.ToBytes(), _epoch, AppendOrigin.Coordinator).ErrorCode);
        Commit();
    }

    private void Transact()
    {
        bool isOpen = Log.ActiveProducers().Any(static producer => producer.CurrentTransactionStartOffset >= 0);
        Lead(isOpen ? StoredBatch.Kinds.Abort : StoredBatch.Kinds.Transactional);
    }

    private void Follow()
    {
        int gap = _scenario.Config.IsCompacted ? 1 : 0;
        var batch = new StoredBatch(Log.LogEndOffset + gap, ++_epoch, StoredBatch.Kinds.Plain);
        Current = Current.With(batch);
        Require(Log.AppendAsFollower(batch.ToBytes()).ErrorCode);
    }

    private void Commit()
    {
        Current = Current with { Committed = Log.LogEndOffset };
        Log.UpdateHighWatermark(Log.LogEndOffset);
    }

    private void Flush()
    {
        Require(Log.Flush());
        Current = Current with { Durable = Current.End };
        Settle();
    }

    private void AwaitFlush()
    {
        Require(_process!.AwaitFlush());
        Current = Current with { Durable = Current.End };
        Settle();
    }

    /// <summary>Appends and waits for the flush. If that is a round, other work happens between its write and its sync.</summary>
    private void ConfirmDuring(Action meanwhile)
    {
        Follow();
        IOException? failure = null;
        _disk.BeforeSync = path =>
        {
            if (Path.GetFileName(path).StartsWith("journal-", StringComparison.Ordinal) && !_disk.IsCutOff)
            {
                _disk.BeforeSync = null;
                failure = Record.Exception(meanwhile) switch
                {
                    null => null,
                    IOException ofDisk => ofDisk,
                    var other => throw new InvalidOperationException("The work during a round has failed.", other),
                };
            }
        };
        ErrorCode error = _process!.AwaitFlush();
        _disk.BeforeSync = null;
        Require(failure is null ? error : throw failure);
    }

    /// <summary>What the later round acknowledges counts from that moment on, although the earlier one is not durable.</summary>
    private void Overtake()
    {
        Follow();
        Task<ErrorCode> flush = _process!.BeginFlush();
        _process.RunFlushes();
        if (flush is { IsCompletedSuccessfully: true, Result: ErrorCode.None })
        {
            Current = Current with { Durable = Current.End };
        }
    }

    private void EraseJournal()
    {
        foreach (LogDirectory directory in _process!.Manager.Directories)
        {
            directory.Journal.EraseSoon(static file => file.DirtySince is not null);
        }

        _process.RunBackground();
        _process.RunBackground();
    }

    private void Cut(long end, bool waits)
    {
        if (!Ledger.SetAside.IsEmpty)
        {
            // A crash may have undone a move to a stray, or have left one file with both names. This cut then removes
            // those batches on purpose, and asks for no copy.
            List<StoredBatch> inLog = Observation.Of(Log, _scenario, _disk).Batches;
            Ledger = Ledger with { SetAside = Ledger.SetAside.RemoveAll(batch => batch.Last >= end && inLog.Contains(batch)) };
        }

        bool isEmptied = end <= Log.LogStartOffset || end < Log.LocalLogStartOffset;
        Ledger = isEmptied ? EmptiedAt(Math.Min(end, Log.LogStartOffset)) : Ledger.WithEach(history => history.BeingCutAt(end)).Becoming(Current.CutAt(end));
        Truncate(waits, () => waits ? Log.TruncateTo(end) : Log.TruncateTo(end, _epoch));
    }

    /// <summary>From the moment that the stray is prepared, each batch has to be in the log or in a stray.</summary>
    private void SetAside(StoredBatch[] batches, bool isFull)
    {
        Require(Log.Flush());
        long from = batches[0].First;
        int epoch = _epoch + 1;
        Log.Follow(epoch);
        _epoch++;
        Require(_process!.PrepareStray(from, epoch, isFull));
        StoredBatch[] present = [.. batches.Intersect(Observation.Of(Log, _scenario, _disk).Batches)];
        Ledger = Ledger with { SetAside = Ledger.SetAside.AddRange(present) };

        // A crash may leave the log without its later segments, whether it is being cut or emptied.
        bool isEmptied = isFull || from <= Log.LogStartOffset || from < Log.LocalLogStartOffset;
        long end = isFull ? from : Math.Min(from, Log.LogStartOffset);
        Ledger = isEmptied ? EmptiedAt(end) : Ledger.WithEach(history => history.BeingCutAt(from)).Becoming(Current.CutAt(from));
        Require(isFull ? Log.TruncateFullyAndStartAt(from, epoch) : Log.TruncateTo(from, epoch));
    }

    /// <summary>Three batches pass the position of the first entry that <see cref="Operation.UseJournal"/> makes.</summary>
    private void ReplaceSegment()
    {
        StartOver(Log.ActiveSegmentBaseOffset, waits: false);
        Each(Operation.Follow, Operation.Follow, Operation.Follow, Operation.Flush)();
    }

    private void StartOver(long offset, bool waits)
    {
        Ledger = EmptiedAt(offset);
        Truncate(waits, () => waits ? Log.TruncateFullyAndStartAt(offset) : Log.TruncateFullyAndStartAt(offset, _epoch));
    }

    /// <summary>The remote records begin at the log start. A crash may leave an empty log there, but none that starts later.</summary>
    private void SkipRemote(bool waits)
    {
        var first = new StoredBatch(Log.LogStartOffset, ++_epoch, StoredBatch.Kinds.Idempotent);
        var last = new StoredBatch(Log.LogEndOffset + 10, ++_epoch, StoredBatch.Kinds.Transactional);
        long end = last.Last + 1;
        Ledger = EmptiedAt(first.First).Becoming(History.EmptyAt(first.First).With(first).With(last) with { Uploaded = end, Committed = end });
        Truncate(waits, () => _process!.SkipRemote([first, last], waits ? null : _epoch));
        if (waits && !_disk.IsCutOff)
        {
            Current = Current with { Durable = end };
        }
    }

    private void ExpireLocally()
    {
        Commit();
        Current = Current with { Uploaded = Math.Max(Current.Uploaded, Log.ActiveSegmentBaseOffset) };
        _process!.ExpireLocally();
    }

    private Ledger EmptiedAt(long offset) =>
        Ledger.WithEach(static history => history with { Durable = 0, DurableStart = 0 }).Becoming(History.EmptyAt(offset));

    private void Truncate(bool waits, Func<ErrorCode> truncate)
    {
        _epoch++;
        if (!waits)
        {
            Log.Follow(_epoch);
        }

        Require(truncate());
        if (waits)
        {
            Settle();
        }
    }

    /// <summary>A killed process has reported no success, whatever the operation returned.</summary>
    private void Settle() => Ledger = _disk.IsCutOff ? Ledger : Ledger.Settled();

    private void DeleteRecords(long offset)
    {
        Commit();
        Current = Current with { Start = Math.Max(Current.Start, offset) };
        Require(Log.DeleteRecords(offset));
    }

    private void Expire(long keptBytes)
    {
        Commit();
        PartitionLog log = Log;
        long start = Current.Start;
        Current = Current with { Start = Math.Max(start, keptBytes == 0 ? log.LogEndOffset : log.ActiveSegmentBaseOffset) };
        log.UpdateConfig(_scenario.Config with { RetentionBytes = keptBytes });
        log.DeleteOldSegments(Batch.Time);
        log.UpdateConfig(_scenario.Config);
        if (_fault.Kind == FaultKind.None)
        {
            Current = Current with { Start = Math.Max(start, log.LogStartOffset) };
        }
    }

    private void Compact()
    {
        Commit();
        Current = Current.Compacting();
        _process!.Manager.CompactNext(SmallCompaction);
    }

    private void Checkpoint()
    {
        _process!.Manager.CheckpointRecoveryPoints();
        _process.Manager.CheckpointHighWatermarks();
        _process.Manager.CheckpointLogStartOffsets();
        if (_fault.Kind == FaultKind.None)
        {
            Current = Current with { DurableStart = Log.LogStartOffset };
        }
    }

    private void Recreate()
    {
        _epoch++;
        Ledger = Ledger.Of(Ledger.Generation + 1);
        _process!.Assign(Ledger.Generation);
    }

    private void Restart()
    {
        Stop();
        if (!_disk.IsCutOff)
        {
            Start(Disk);
        }
    }

    private void LoseCheckpoints()
    {
        var disk = new CrashDisk(Disk.AfterPowerCut(keepsNames: true, static file => file.Extremes[1]));
        foreach (string directory in _scenario.Directories)
        {
            foreach (string name in disk.Files(directory).Where(static name => name.EndsWith("-checkpoint", StringComparison.Ordinal)))
            {
                disk.DeleteFile(Path.Combine(directory, name));
            }

            disk.SyncDirectory(directory);
        }

        Ledger = Ledger.WithEach(static history => history with { DurableStart = 0 });
        Start(disk.State);
    }

    private void Start(DiskState state)
    {
        Steps.AddRange(_disk.Steps);
        _process = null;
        _disk.CutOff();
        _disk = new CrashDisk(state);
        _disk.OnStep = () =>
        {
            _moments?.Add(new Moment(Disk, Ledger, _disk.Steps[^1]));
            if (_disk.Steps[^1].Kind is StepKind.SyncFile or StepKind.SyncDirectory && _process?.Log?.IsLockedByThisThread == true)
            {
                Violation ??= new Violation("a sync holds the append lock", $"{_disk.Steps[^1]}");
            }
        };
        bool isOver = Steps.Count >= _fault.Step && _fault.Kind != FaultKind.NoSpace;
        _disk.Begin(isOver ? default : _fault with { Step = _fault.Step - Steps.Count });
        var process = new StorageProcess(_scenario, _disk, seed: _starts++);
        if (process.Manager.Directories.All(static directory => directory.IsOnline))
        {
            process.Assign(Ledger.Generation);
            _process = process;
            EndFault();
            if (IsUp)
            {
                process.RestoreHighWatermark();
                Adopt();
            }
        }
    }

    /// <summary>A moment at which the power may fail.</summary>
    internal sealed record Moment(DiskState Disk, Ledger Ledger, object After);
}
