using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.CrashStates;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Journaling;

/// <summary>A log directory in memory with many logs and the real format of the journal. The test runs the threads' work.</summary>
internal sealed class JournalBench
{
    public const string Directory = "/data";
    public const int Block = 4096;
    public const int RoundsOfFile = 8;

    public static readonly JournalOptions Small =
        new() { MinFileBytes = RoundsOfFile * Block, MaxFileBytes = RoundsOfFile * Block, MaxEntryBytes = 1000 };

    private readonly Queue<Action> _flushes = new();
    private readonly Queue<Action> _background = new();

    public JournalBench(DiskState? state = null, JournalOptions? options = null)
    {
        Disk = new CrashDisk(state ?? DiskState.Empty);
        Manager = LogManager.Open(new LogManagerOptions
        {
            LogDirectories = [Directory, "/other"],
            InitialTaskDelayMs = long.MaxValue,
            Context = new StorageContext(Clock, new Random(1))
            {
                Disk = Disk,
                Logger = Lines,
                Journal = options ?? Small,
                Background = _background.Enqueue,
                Threads = new DiskThreads(new OneThread(_flushes.Enqueue), "disk", static () => 1),
            },
        });
    }

    public FakeTimeProvider Clock { get; } = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));

    public LogLines Lines { get; } = new();

    public CrashDisk Disk { get; }

    public LogManager Manager { get; }

    public PartitionLog[] Logs => field ??= [.. Enumerable.Range(0, 10).Select(Log)];

    public string[] JournalFiles => [.. Disk.Files(Directory).Where(static name => name.StartsWith("journal-", StringComparison.Ordinal))];

    /// <summary>Returns a bench whose next small flushes go through an empty journal.</summary>
    public static JournalBench Busy(JournalOptions? options = null)
    {
        var disk = new CrashDisk(DiskState.Empty);
        disk.EnsureDirectory(Directory);
        new MetaProperties("cluster", NodeId: 1, DirectoryId: null).Write(disk, Directory);
        var bench = new JournalBench(disk.State, options);
        bench.Write(bench.Logs);
        bench.Write(bench.Logs, bytes: 2000);
        bench.RunBackground();
        bench.Write(bench.Logs, bytes: 2000);
        return bench;
    }

    public static Task<ErrorCode> BeginWrite(PartitionLog log, int bytes = 10)
    {
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(valueSize: bytes, prefix: $"{log.TopicPartition}@{log.LogEndOffset}"), 0).ErrorCode);
        return log.Flusher.FlushAsync();
    }

    public static ErrorCode ResultOf(Task<ErrorCode> flush)
    {
        Assert.True(flush.IsCompleted, "The flush has not ended.");
        return flush.GetAwaiter().GetResult();
    }

    /// <summary>Appends to each log, and waits for all the flushes. Returns what the flushes have done to the disk.</summary>
    public string[] Write(PartitionLog[] logs, int bytes = 10, Fault fault = default, ErrorCode expected = ErrorCode.None)
    {
        Task<ErrorCode>[] flushes = Array.ConvertAll(logs, log => BeginWrite(log, bytes));
        string[] steps = StepsOf(RunFlushes, fault);
        Assert.All(flushes, flush => Assert.Equal(expected, ResultOf(flush)));
        return steps;
    }

    /// <summary>Returns what an action has done to the disk.</summary>
    public string[] StepsOf(Action action, Fault fault = default)
    {
        Disk.Begin(fault);
        action();
        string[] steps = [.. Disk.Steps.Select(static step => $"{step.Kind} {KindOf(Path.GetFileName(step.Path))}")];
        Disk.Begin(default);
        return steps;

        static string KindOf(string name) => name.StartsWith("journal-", StringComparison.Ordinal) ? "journal" : Path.GetExtension(name);
    }

    public bool RunOneFlush()
    {
        bool hasWork = _flushes.TryDequeue(out Action? work);
        work?.Invoke();
        return hasWork;
    }

    public void RunFlushes()
    {
        while (_flushes.Count > 0)
        {
            RunOneFlush();
        }
    }

    public void RunBackground()
    {
        Manager.Tick(Clock.GetUtcNow().ToUnixTimeMilliseconds());
        while (_background.TryDequeue(out Action? work))
        {
            work();
        }
    }

    /// <summary>Lets time pass, with the maintenance once a second.</summary>
    public void Pass(TimeSpan time)
    {
        for (int second = 0; second < time.TotalSeconds; second++)
        {
            Clock.Advance(TimeSpan.FromSeconds(1));
            RunBackground();
        }
    }

    /// <summary>The disk with only what was synced.</summary>
    public CrashDisk AfterPowerCut() => new(Disk.State.AfterPowerCut(keepsNames: false, static file => file.Extremes[1]));

    public void AssertPowerCutLosesNothing()
    {
        var next = new JournalBench(AfterPowerCut().State);
        Assert.All(Logs.Zip(next.Logs), static pair => Assert.Equal(LogFixture.ReadAll(pair.First), LogFixture.ReadAll(pair.Second)));
        Assert.Empty(next.JournalFiles);
    }

    private PartitionLog Log(int index) =>
        Manager.GetOrCreate(new TopicPartition("t", index), StorageProcess.TopicIdOf(1), LogConfig.Default, Manager.Directories[0]);
}
