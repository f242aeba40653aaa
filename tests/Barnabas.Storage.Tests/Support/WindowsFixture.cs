using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Management;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Support;

/// <summary>A log manager with two log directories, in memory and under the rules of Windows.</summary>
internal sealed class WindowsFixture : IDisposable
{
    public static readonly Guid FirstId = new("00000000-0000-0000-0000-0000000000a1");
    public static readonly Guid SecondId = new("00000000-0000-0000-0000-0000000000a2");
    public static readonly string A = Path.GetFullPath("/a");
    public static readonly string B = Path.GetFullPath("/b");

    private readonly Random _random;

    public WindowsFixture(int seed = 1)
    {
        _random = new(seed);
        Memory = new(Clock);
        Start();
    }

    public FakeTimeProvider Clock { get; } = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));

    public PowerCutDisk Memory { get; private set; }

    public WindowsDisk Disk { get; private set; } = null!;

    public LogManager Manager { get; private set; } = null!;

    public long Now => Clock.GetUtcNow().ToUnixTimeMilliseconds();

    public bool IsOnline => Manager.Directories.All(static directory => directory.IsOnline);

    public static string FirstSegmentOf(PartitionLog log) => Path.Combine(log.DirectoryPath, "00000000000000000000.log");

    public static string[] ValuesOf(PartitionLog log) => [.. LogFixture.ReadAll(log).Select(static record => record.Value)];

    /// <summary>Opens the first segment, as a fetch does that is being sent.</summary>
    public static FileRecords BeginFetch(PartitionLog log) => log.Read(log.LogStartOffset, 1 << 20, minOneMessage: true, long.MaxValue).Records!;

    /// <summary>Creates partition 0 of a topic in <see cref="A"/>, with one flushed record whose value is the prefix and "0".</summary>
    public PartitionLog Create(string topic, Guid id, string prefix = "v", LogConfig? config = null)
    {
        PartitionLog log = Manager.GetOrCreate(new(topic, 0), id, config ?? LogConfig.Default, Manager.Directories[0]);
        log.Add(Batch.Of(prefix: prefix));
        Assert.Equal(ErrorCode.None, log.Flush());
        return log;
    }

    public void Tick(TimeSpan after)
    {
        Clock.Advance(after);
        Manager.Tick(Now);
    }

    /// <summary>Cuts the power and starts again. The files in <paramref name="held"/> are in use from the start.</summary>
    public void Crash(params string[] held)
    {
        Manager.Dispose();
        Memory = Memory.AfterPowerCut(_random);
        Start(held);
    }

    /// <summary>Starts again as after kill -9: nothing is lost, but nothing has been synced either.</summary>
    public void Kill()
    {
        Manager.Dispose();
        Start();
    }

    public void Dispose() => Manager.Dispose();

    private void Start(params string[] held)
    {
        Disk = new(Memory) { Time = Clock };
        Array.ForEach(held, path => Disk.Hold(path));
        Manager = LogManager.Open(new LogManagerOptions
        {
            LogDirectories = [A, B],
            Context = new StorageContext(Clock, _random) { Disk = Disk, Background = static work => work() },
            RecoveryThreadsPerDirectory = 1,
        });
    }
}
