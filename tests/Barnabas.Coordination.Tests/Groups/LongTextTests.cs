using System.Text;
using Barnabas.Coordination.Tests.Groups.Classic;
using Barnabas.Coordination.Tests.Groups.Consumers;
using Barnabas.Coordination.Tests.Support;

namespace Barnabas.Coordination.Tests.Groups;

/// <summary>Text that is built from a client's longest possible strings still fits in a string of Kafka's protocol.</summary>
public sealed class LongTextTests
{
    private static readonly string Longest = "abc" + string.Concat(Enumerable.Repeat("😀", 8191));

    [Fact]
    public void A_member_id_fits()
    {
        ClassicBench bench = new();

        string fromClientId = bench.Join(ClassicBench.JoinRequest(), clientId: Longest).Response().MemberId;
        string fromInstanceId = new ClassicBench().Stable(Longest).Single();

        AssertFits(fromClientId);
        AssertFits(fromInstanceId);
        Assert.NotEqual(fromClientId, bench.Join(ClassicBench.JoinRequest(), clientId: Longest).Response().MemberId);
    }

    [Fact]
    public void An_error_message_fits()
    {
        ConsumerBench consumers = new();

        AssertFits(consumers.Send(new() { GroupId = Longest, MemberId = "a", MemberEpoch = 1 }).ErrorMessage!);
        AssertFits(consumers.Bench.Shard.Consumers.Describe(Longest, consumers.Bench.Topics).ErrorMessage!);
        AssertFits(consumers.Bench.Shard.Classic.Describe(Longest, 6).ErrorMessage!);
    }

    private static void AssertFits(string text) =>
        Assert.InRange(new UTF8Encoding(false, throwOnInvalidBytes: true).GetByteCount(text), 1, short.MaxValue);
}
