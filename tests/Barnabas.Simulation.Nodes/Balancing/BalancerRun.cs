using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Simulation.Nodes.Balancing;

/// <summary>
/// Five whole brokers that heal by themselves, and a second balancer beside theirs. After the chaos that one is killed,
/// and the brokers have to clean up after it. Then a broker or a disk is lost, and they have to heal and come to rest.
/// </summary>
internal static class BalancerRun
{
    private const Features Usable = Features.Crashes | Features.Pauses | Features.CutLinks | Features.FullDisks
        | Features.LastingFullDisks | Features.FailedDisks | Features.SeveralDirectories | Features.SeparateMetadataDisk
        | Features.ShortTimeouts | Features.ShortMetadataLog | Features.IdempotentWrites | Features.ClockJumps;

    private static readonly TimeSpan Chaos = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(10);

    /// <summary>A partition whose move was cancelled by another balancer is left alone for ten minutes.</summary>
    private static readonly TimeSpan Recovery = TimeSpan.FromMinutes(12);

    /// <summary>Runs a seed; every fourth is in ZooKeeper mode. <paramref name="log"/> gets what nodes and clients do.</summary>
    public static Outcome Run(int seed, TextWriter? log = null, FeatureDraw draw = default) => World.OnOwnThread(() =>
    {
        var random = new Random(seed);
        Settings settings = SettingsOf(seed, random, draw);
        var world = new World(new Trace(log));
        world.Trace.Line(0, "world", $"seed {seed}, {settings}");
        var topic = new TopicPlan(TopicPlan.Lasting, Partitions: 5)
        {
            IsIdempotent = settings.Has(Features.IdempotentWrites),
            MoreConfigs = [MoveLedger.ForeignThrottle],
        };
        var moves = new MoveLedger(world, topic);
        var ledger = new Ledger(world, settings.Home, [topic]) { Observer = moves.OnChange };
        var machines = new Machines(world, ledger, settings, random);
        var writer = new RecordWriter(world, machines.NewClient(), topic, ledger);
        var second = new SecondBalancer(machines.NewClient());
        writer.Start();
        second.Start();
        machines.PlanFault();
        world.RunFor(Chaos);

        second.Kill();
        machines.Heal();
        AwaitRest("After the chaos", lost: 0);
        AwaitRest("After a loss", Lose(machines, settings, random));
        writer.MustRead = true;
        if (!world.RunFor(Recovery, () => writer.HasRead))
        {
            world.Fail("Not all acknowledged records can be read.");
        }

        string work = $"{moves.Changes} reassignments {writer.Acknowledged} records";
        return new Outcome(seed, world.Trace.Hash, work, settings.Features, world.Failure);

        void AwaitRest(string phase, int lost)
        {
            string witness = Node.NameOf((lost % settings.Brokers) + 1);
            long busyAt = world.Now;
            string? unrest = null;
            bool isAtRest = world.Poll(Recovery, () =>
            {
                if (moves.FindUnrest(witness, lost) is { } reason)
                {
                    unrest = reason;
                    busyAt = world.Now;
                }

                return world.Now - busyAt > Rest.Ticks;
            });
            if (!isAtRest)
            {
                world.Fail($"{phase}, the cluster does not come to rest: {unrest}.");
            }
        }
    });

    private static Settings SettingsOf(int seed, Random random, FeatureDraw draw)
    {
        MetadataHome home = seed % 4 == 0 ? MetadataHome.ZooKeeper : MetadataHome.KRaft;
        Features features = new FeatureDraw(draw.With, draw.Without | ~Usable).Of(seed, home);
        Settings settings = Settings.Of(random, features, home) with { Brokers = 5 };
        settings.Properties["barnabas.balancer.mode"] = "heal";
        settings.Properties["barnabas.balancer.heal.after.ms"] = $"{random.Next(500, 4000)}";

        // Moves have to last long enough for faults to hit them.
        settings.Properties["barnabas.balancer.throttle"] = $"{SecondBalancer.Throttle}";
        settings.Properties["replica.fetch.max.bytes"] = "300";
        return settings;
    }

    /// <summary>Returns the broker that it has killed, or 0 if it has made a disk fail instead.</summary>
    private static int Lose(Machines machines, Settings settings, Random random)
    {
        if (!settings.Has(Features.FailedDisks))
        {
            return machines.KillOne() + 1;
        }

        machines[random.Next(settings.Brokers) + 1].Disks.FailedDirectory = settings.LogDirectories[^1];
        return 0;
    }
}
