using System.Text;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Tests.Tiering;
using Barnabas.Storage.Tiering.Claims;
using static Barnabas.Broker.Tests.Embedding.QuorumSite;

namespace Barnabas.Broker.Tests.Backups;

[Slow]
public sealed class StoreComparisonTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAg")]
    public async Task Broker_that_starts_with_another_store_than_its_peers_stops(string? otherId)
    {
        await using var site = await StartWithoutSecondAsync();
        var other = new SimulatedStore { [StoreIdentity.Key] = otherId is null ? null : Encoding.UTF8.GetBytes(otherId) };

        KafkaBroker second = await site.StartBrokerAsync(2, adjust: options => options with { ObjectStore = other });

        await UntilAsync(() => second.Failed.IsCompleted);
        Assert.Contains("that broker 1 sees", second.Failed.Exception!.InnerException!.Message);
        await site.UntilLoggedAsync("This broker stops.");
        Assert.False(site[1].Failed.IsCompleted);
    }

    [Fact]
    public async Task Neither_an_unreachable_store_nor_a_copy_stops_a_broker()
    {
        await using var site = await StartWithoutSecondAsync();
        var copy = new SimulatedStore { Outcome = static (_, _) => StoreOutcome.Fail };

        KafkaBroker second = await site.StartBrokerAsync(2, adjust: options => options with { ObjectStore = copy });
        await UntilReadAsync(copy, StoreOutcome.Fail);
        foreach (string key in site.Store.Keys)
        {
            copy[key] = site.Store[key];
        }

        copy.Heal();
        await UntilAsync(() => second.Monitor.Impairment is null);
        Assert.False(second.Failed.IsCompleted);
    }

    [Fact]
    public async Task Emptied_store_stops_neither_a_running_broker_nor_a_starting_one()
    {
        await using var site = await StartWithoutSecondAsync();
        site.Store[StoreIdentity.Key] = null;

        // With the claim still there, broker 1 reads the id only when it is asked for it.
        KafkaBroker second = await site.StartBrokerAsync(2, adjust: static options => options with { ObjectStore = new SimulatedStore() });
        await UntilReadAsync(site.Store, StoreOutcome.Succeed);
        site.Store[StoreClaims.Key] = null;
        await UntilAsync(() => site[1].Monitor.Impairment?.Contains("not the cluster's store") == true);
        await site.CreateTopicAsync("orders");
        await site.ProduceAsync("orders", 1);

        Assert.False(site[1].Failed.IsCompleted || second.Failed.IsCompleted);
    }

    private static async Task UntilReadAsync(SimulatedStore store, StoreOutcome outcome)
    {
        int reads = 0;
        store.Outcome = (_, key) =>
        {
            Interlocked.Add(ref reads, key == StoreIdentity.Key ? 1 : 0);
            return outcome;
        };
        await UntilAsync(() => Volatile.Read(ref reads) >= 2);
    }

    /// <summary>Only broker 1 has the catalog, so that it stays available.</summary>
    private static async Task<TieredSite> StartWithoutSecondAsync()
    {
        TieredSite site = await TieredSite.StartAsync();
        await UntilAsync(() => site.Store[StoreClaims.Key] is not null);
        return site;
    }
}
