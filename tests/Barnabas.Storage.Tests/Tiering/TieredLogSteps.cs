using Barnabas.Protocol.Errors;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Tests.Support;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tests.Tiering;

/// <summary>Steps on a tiered log in a <see cref="LogFixture"/>.</summary>
internal static class TieredLogSteps
{
    public static readonly Guid TopicId = new("0c0ffee0-0000-0000-0000-000000000001");

    /// <summary>Keeps nothing locally that is uploaded and older than a second.</summary>
    public static readonly LogConfig Config = new()
    {
        RetentionMs = 2000,
        IndexIntervalBytes = 1,
        FileDeleteDelayMs = 0,
        Tiering = new TieringConfig { LocalRetentionMs = 1000 },
    };

    /// <summary>Returns a log with the closed segments 0, 10 and 20, of the epochs 1, 2 and 3, and an empty active one at 30.</summary>
    public static LogFixture WithThreeSegments(LogConfig? config = null)
    {
        LogFixture fixture = Empty(config);
        for (int epoch = 1; epoch <= 3; epoch++)
        {
            fixture.Add(records: 5, leaderEpoch: epoch);
            fixture.Add(records: 5, leaderEpoch: epoch);
            Assert.Equal(ErrorCode.None, fixture.Log.Roll());
        }

        return fixture;
    }

    public static LogFixture Empty(LogConfig? config = null)
    {
        var fixture = new LogFixture(config ?? Config);
        fixture.Log.AssignTopicId(TopicId);
        return fixture;
    }

    public static RemoteSegment Upload(this LogFixture fixture, long start, long end, params EpochEntry[] epochs) =>
        FakeUploads.Add(fixture.Context.RemoteCatalog!, TopicId, start, end, epochs);

    /// <summary>Leaves only the segments from 20 on.</summary>
    public static LogFixture WithTwoRemoteSegments(LogConfig? config = null)
    {
        LogFixture fixture = WithThreeSegments(config);
        fixture.Upload(0, 10, new EpochEntry(1, 0));
        fixture.Upload(10, 20, new EpochEntry(2, 10));
        Assert.Equal(2, fixture.Expire());
        return fixture;
    }

    public static int Expire(this LogFixture fixture)
    {
        fixture.Clock.Advance(TimeSpan.FromSeconds(10));
        int deleted = fixture.Log.DeleteOldSegments(fixture.Now);
        Assert.Equal(ErrorCode.None, fixture.Log.DeleteDueFiles(fixture.Now));
        return deleted;
    }

    public static (long Start, long LocalStart) Starts(this PartitionLog log) => (log.LogStartOffset, log.LocalLogStartOffset);
}
