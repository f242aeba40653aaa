using System.Collections.Immutable;
using Barnabas.Broker.Quotas;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.MetadataRecords;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Quotas;

public sealed class QuotaLedgerTests
{
    private const string Key = "controller_mutation_rate";

    [Fact]
    public void The_most_specific_limit_applies_in_Kafkas_order()
    {
        string[] order = ["user=alice client-id=app", "user=alice client-id", "user=alice", "user client-id=app", "user client-id", "user", "client-id=app", "client-id"];
        var ledger = new QuotaLedger<TokenBucket>(Key, static () => new(1000));

        Assert.Equal(
            [new(1, "alice", "app"), new(2, "alice", "app"), new(3, "alice", null), new(4, "alice", "app"), new(5, "alice", "app"), new(6, "alice", null),
                new(7, null, "app"), new Quota(8, null, "app"), null],
            Enumerable.Range(0, 9).Select(removed => ledger.Find(Limits([("user=bob", 99), .. order.Select(static (entity, i) => (entity, i + 1.0)).Skip(removed)]), "alice", "app")));
    }

    [Fact]
    public void Ever_new_client_ids_share_one_quota_until_others_are_idle()
    {
        var ledger = new QuotaLedger<SampledRate>(Key, static () => new(11, 1000));
        SampledRate UsageOf(int client, long nowMs) => ledger.UsageOf(new(1, "alice", $"{client}".PadRight(30_000)), nowMs);

        Assert.InRange(Enumerable.Range(0, 1000).Select(client => UsageOf(client, 0)).Distinct().Count(), 500, 600);
        Assert.NotSame(UsageOf(1000, 60_000), UsageOf(1001, 60_000));
    }

    [Fact]
    public void Mutations_may_overdraw_the_quota_once()
    {
        var time = new FakeTimeProvider();
        var image = MetadataImage.Empty with { ClientQuotas = Limits(("user", 5)) };
        var quotas = new MutationQuotas(() => image, 100_000, time);
        Quota alice = quotas.Find("alice", "app")!.Value;

        Assert.True(quotas.TryRecord(alice, 560, isStrict: true));
        Assert.False(quotas.TryRecord(alice, 1, isStrict: true));
        Assert.Equal(12_000, quotas.DelayMs(alice));
        Assert.Equal(0, quotas.DelayMs(quotas.Find("bob", "app")!.Value));

        Assert.True(quotas.TryRecord(alice, 5, isStrict: false));
        time.Advance(TimeSpan.FromSeconds(12));
        Assert.Equal(1000, quotas.DelayMs(alice));
        Assert.Equal(0, quotas.DelayMs(alice with { Limit = 10 }));
    }

    [Fact]
    public void A_change_and_the_next_look_up_cost_the_same_with_many_users()
    {
        var ledger = new QuotaLedger<TokenBucket>(Key, static () => new(1000));
        ClientQuotasImage image = Changed(Limits([.. Enumerable.Range(0, 5000).Select(static n => ($"user=u{n}", 1.0))]), "u0", null);
        Assert.Null(ledger.Find(image, "u0", "app"));

        long before = GC.GetAllocatedBytesForCurrentThread();
        image = Changed(image, "u1", 2);
        (Quota?, Quota?) found = (ledger.Find(image, "u1", "app"), ledger.Find(image, "u2", "app"));
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Equal((new Quota(2, "u1", null), new Quota(1, "u2", null)), found);
        Assert.InRange(allocated, 0, 32 * 1024);
    }

    private static ClientQuotasImage Changed(ClientQuotasImage image, string user, double? limit)
    {
        var delta = new ClientQuotasDelta(image);
        delta.Replay(new ClientQuotaRecord
        {
            Entity = [new() { EntityType = "user", EntityName = user }],
            Key = Key,
            Value = limit ?? 0,
            Remove = limit is null,
        });
        return delta.Apply();
    }

    private static ClientQuotasImage Limits(params (string Entity, double Limit)[] limits) => new(limits.ToImmutableDictionary(
        static one => new ClientQuotaEntity(one.Entity.Split(' ').Select(static part => part.Split('=')).Select(static part => KeyValuePair.Create(part[0], part.ElementAtOrDefault(1)))),
        static one => ImmutableSortedDictionary<string, double>.Empty.Add(Key, one.Limit)));
}
