using Barnabas.Broker.Configuration;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Cli.Storage;
using Barnabas.Storage.Context;
using Barnabas.Storage.Tiering.Claims;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>A restore leaves the store to exactly one cluster.</summary>
public sealed class StoreTakeoverTests
{
    public StoreTakeoverTests() => Tier.RequireAll();

    [Fact]
    public async Task The_plan_is_made_after_the_old_cluster_is_fenced_and_its_lease_has_ended()
    {
        await using var site = await LoseAsync();
        var wait = new SkippedWait(async () =>
        {
            Assert.Contains("use --cluster-id new", (await site.RestoreAsync(1, "--cluster-id other")).Failed().Error);
            Array.ForEach(site.Files($"{0:D20}-*"), File.Delete);
        });

        var result = await site.RestoreAsync(1, "--cluster-id new --force", wait: wait);

        Assert.Contains("orders-0: offsets 1 to 2 come back", result.Succeeded().Out);
        Assert.Equal(50, wait.Length.TotalSeconds);
    }

    [Fact]
    public async Task A_restore_that_is_overtaken_gives_up_and_a_node_is_restored_only_once()
    {
        await using var site = await LoseAsync();
        using var machine = new TemporaryDirectory();
        string elsewhere = $"log.dirs={machine.Path.Replace('\\', '/')}";
        var wait = new SkippedWait(async () =>
            (await site.RestoreAsync(1, "--cluster-id other --force", moreSettings: elsewhere)).Succeeded());
        Assert.Contains("now names other", (await site.RestoreAsync(1, "--cluster-id new --force", wait: wait)).Failed().Error);

        string error = (await site.RestoreAsync(1, "--cluster-id other --force")).Failed().Error;
        Assert.Contains("Node 1 of cluster other has been restored into other directories", error);
        Assert.False(File.Exists(Path.Combine(site.Kafka.DataDirectory, "meta.properties")));

        File.Delete(Path.Combine(site.Store, error.Split(' ').Single(static word => word.EndsWith(".json"))));
        (await site.RestoreAsync(1, "--cluster-id other")).Succeeded();
    }

    /// <summary>Nodes of both attempts would join one cluster, with different records at the same offsets.</summary>
    [Theory]
    [InlineData("restored-nodes")]
    [InlineData("restore-quorum")]
    public async Task The_id_of_an_abandoned_restore_is_refused(string missing)
    {
        await using var site = await LoseAsync();
        foreach (string id in new[] { "first", "second" })
        {
            await site.RestoreAllAsync(id);
            Directory.Delete(site.Kafka.DataDirectory, recursive: true);
        }

        // A controller can be killed before it registers its node, and a broker registers no quorum.
        Array.ForEach([.. site.Files("*.json").Where(path => path.Contains(missing))], File.Delete);
        string[] objects = site.Objects();
        Assert.Contains("Take a new id", (await site.RestoreAsync(1, "--cluster-id first --force")).Failed().Error);
        Assert.Equal(objects, site.Objects());
    }

    [Fact]
    public async Task A_cluster_that_returns_during_the_survey_keeps_its_store()
    {
        await using var site = await LoseAsync();
        using IObjectStore store = Open(site);
        string[] objects = site.Objects();
        string heartbeat = Assert.Single(site.Files("1.json"), static path => path.Contains("heartbeats"));
        File.Move(heartbeat, heartbeat + ".later");

        Task run = Takeover(site, store, seed: 1, isForced: false).RunAsync(_ => File.Move(heartbeat + ".later", heartbeat));

        Assert.Contains("seems to be running", (await Assert.ThrowsAsync<RestoreException>(() => run)).Message);
        Assert.Equal(objects, site.Objects());
    }

    [Fact]
    public async Task A_takeover_that_is_killed_before_any_write_can_be_repeated()
    {
        await using var site = await LoseAsync();
        using IObjectStore store = Open(site);
        for (int allowed = 0; ; allowed++)
        {
            int left = allowed;
            using var dying = new GuardedStore(store, _ => left-- > 0 ? Task.CompletedTask : throw new OperationCanceledException());
            Task<RestorePlan> run = TakeOverAsync(site, dying, seed: allowed);
            if (await Record.ExceptionAsync(() => run) is not OperationCanceledException)
            {
                Assert.Equal(3, Assert.Single((await run).Report.Partitions).End);
                Assert.True(allowed > 3);
                return;
            }
        }
    }

    [Fact]
    public async Task A_node_that_loses_the_race_applies_the_plan_of_the_winner_although_its_write_seems_to_succeed()
    {
        await using var site = await LoseAsync();
        using IObjectStore store = Open(site);
        RestorePlan? winner = null;
        int writes = 0;
        using var slow = new GuardedStore(new AgreeableStore(store), async _ =>
        {
            // The first write is the fence.
            if (++writes == 2)
            {
                winner = await TakeOverAsync(site, store, seed: 1);
            }
        });

        RestorePlan plan = await TakeOverAsync(site, slow, seed: 2);

        Assert.Equal(winner!.BackupIn(store).Id, plan.BackupIn(store).Id);
        Assert.Single(site.Files(RestorePlan.Name));
    }

    private static async Task<LostCluster> LoseAsync()
    {
        LostCluster site = await RestoreToolTests.StartAsync();
        await site.LoseDisksAsync();
        return site;
    }

    private static BrokerConfiguration NodeOf(LostCluster site) => NodeConfiguration.Load(site.WriteConfiguration(1));

    private static IObjectStore Open(LostCluster site) =>
        ObjectStoreFactory.Open(RemoteStoreSettings.Read(NodeOf(site)).Address!, new StoreContext(Threads.System, TimeProvider.System));

    private static Task<RestorePlan> TakeOverAsync(LostCluster site, IObjectStore store, int seed) =>
        Takeover(site, store, seed, isForced: true).RunAsync(static _ => { });

    private static StoreTakeover Takeover(LostCluster site, IObjectStore store, int seed, bool isForced)
    {
        var context = new RestoreContext(new StorageContext(new SkippedWait(), new Random(seed)), new Random(seed));
        var request = new RestoreRequest(NodeOf(site), "new") { IsForced = isForced };
        return new StoreTakeover(new RemoteSegments(store, ""), request, context, CancellationToken.None);
    }
}
