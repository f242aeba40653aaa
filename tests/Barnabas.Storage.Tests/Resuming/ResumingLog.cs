using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Resuming;

/// <summary>One partition of a <see cref="LogManager"/> that can be killed and started again. Background work waits for the test.</summary>
internal sealed class ResumingLog : IDisposable
{
    public const int PointBytes = 64 << 10;

    public static readonly Guid TopicId = new("01234567-89ab-cdef-0123-456789abcdef");

    /// <summary>The size of the batches that <see cref="Fill"/> appends.</summary>
    public static readonly int BatchBytes = Plain(0).Length;

    private static readonly TopicPartition Partition = new("t", 0);

    private readonly TemporaryDirectory _root = new();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));
    private readonly LogConfig _config;

    public ResumingLog(LogConfig? config = null)
    {
        _config = config ?? new LogConfig { RetentionMs = -1 };
        Start();
    }

    public LogManager Manager { get; private set; } = null!;

    public PartitionLog Log { get; private set; } = null!;

    public Queue<Action> Background { get; } = new();

    public string FirstSegment => Files("*.log")[0];

    /// <summary>Two records, with timestamps that rise with the offset.</summary>
    public static byte[] Plain(long offset, string prefix = "v") => Batch.Of(2, Batch.Time + offset, valueSize: 500, prefix: prefix);

    public static void Overwrite(string path, long position, params byte[] bytes)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        file.Position = position;
        file.Write(bytes);
    }

    public static void Shorten(string path, long length)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        file.SetLength(length);
    }

    public string[] Files(string pattern) => [.. Directory.GetFiles(Log.DirectoryPath, pattern).Order(StringComparer.Ordinal)];

    public void Fill(int batches, int leaderEpoch = 0, string prefix = "v")
    {
        for (int i = 0; i < batches; i++)
        {
            Append(Plain(Log.LogEndOffset, prefix), leaderEpoch);
        }
    }

    public AppendResult Append(byte[] batch, int leaderEpoch = 0, AppendOrigin origin = AppendOrigin.Client)
    {
        AppendResult result = Log.AppendAsLeader(batch, leaderEpoch, origin);
        Assert.Equal(ErrorCode.None, result.ErrorCode);
        return result;
    }

    public void SavePoint()
    {
        Assert.Equal(ErrorCode.None, Log.ResumePoints.Advance());
        Assert.StartsWith($"{Log.LogEndOffset:D20}.resume-", Path.GetFileName(Assert.Single(Files("*.resume-*"))));
    }

    public void RunBackground()
    {
        while (Background.TryDequeue(out Action? work))
        {
            work();
        }
    }

    public void Tick(int seconds)
    {
        _clock.Advance(TimeSpan.FromSeconds(seconds));
        Manager.Tick(_clock.GetUtcNow().ToUnixTimeMilliseconds());
    }

    /// <summary>Kills the process, changes its files, and starts again.</summary>
    public void Crash(Action? meanwhile = null)
    {
        Manager.Dispose();
        meanwhile?.Invoke();
        Start();
    }

    public void Restart()
    {
        Manager.Shutdown(brokerEpoch: 1);
        Crash();
    }

    /// <summary>Returns the bytes that a fetch would send.</summary>
    public (ErrorCode Error, int Bytes) Fetch(long offset, int maxBytes = 1 << 20)
    {
        LogReadResult read = Log.Read(offset, maxBytes, minOneMessage: true, long.MaxValue);
        using FileRecords? records = read.Records;
        return (read.ErrorCode, records?.Length ?? 0);
    }

    public void Dispose()
    {
        Manager.Dispose();
        _root.Dispose();
    }

    private void Start()
    {
        Background.Clear();
        Manager = LogManager.Open(new LogManagerOptions
        {
            LogDirectories = [_root.Path],
            Context = new StorageContext(_clock, new Random(1)) { Background = Background.Enqueue, ResumePointBytes = PointBytes },
            ConfigOf = _ => _config,
        });
        Log = Manager.GetOrCreate(Partition, TopicId, _config);
    }
}
