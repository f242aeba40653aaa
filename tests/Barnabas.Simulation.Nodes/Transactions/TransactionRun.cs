using Barnabas.Simulation.Nodes.Records;
using Barnabas.Storage.Context;

namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>Three whole nodes that have only <see cref="CoordinatorClients"/>, and always transactions. First comes chaos, and then nothing fails any more.</summary>
internal static class TransactionRun
{
    /// <summary>They need the topics of <see cref="SimulatedCluster"/>.</summary>
    private const Features Unused = Features.Retention | Features.RecreatedTopics | Features.UncleanElections | Features.ExpiringTombstones;

    private const Features Always = Features.Transactions | Features.ShortTimeouts;

    private static readonly TimeSpan Chaos = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(60);

    /// <summary>A mistake has to show in a short run without faults.</summary>
    private static readonly TimeSpan Sabotage = TimeSpan.FromSeconds(6);

    /// <summary>Runs a seed. <paramref name="log"/> gets what nodes and clients do.</summary>
    public static Outcome Run(int seed, Mistake mistake = Mistake.None, TextWriter? log = null, FeatureDraw draw = default) => World.OnOwnThread(() =>
    {
        var random = new Random(seed);
        var settings = Settings.Of(random, FeaturesOf(seed, mistake, draw)) with
        {
            Decorate = (process, handler) => mistake == Mistake.None ? handler : new SabotagedHandler(handler, mistake, process),
            ResumePointBytes = mistake == Mistake.None ? 1024 : StorageContext.DefaultResumePointBytes,
        };
        settings.Properties["transaction.partition.verification.enable"] = mistake == Mistake.SkipsVerification ? "false" : "true";
        var world = new World(new Trace(log));
        world.Trace.Line(0, "world", $"seed {seed}, {settings}");
        TopicPlan[] topics = TopicPlan.OfCoordinators(settings);
        var machines = new Machines(world, new Ledger(world, settings.Home, topics), settings, random);
        var clients = new CoordinatorClients(world, machines, settings);
        var mover = new Operator(machines.NewClient(), settings, topics);
        clients.Start();
        mover.Start();
        if (mistake == Mistake.None)
        {
            machines.PlanFault();
        }

        if (mistake == Mistake.SkipsFlushes || (settings.FlushesEveryRecord && settings.Has(Features.Crashes)))
        {
            machines.PlanBlackout();
        }

        // Members lose a partition, and machines their power, only every few seconds, so those mistakes get more time.
        bool isRare = mistake is Mistake.IgnoresEpochOfMember or Mistake.SkipsFlushes;
        world.RunFor(mistake == Mistake.None || isRare ? Chaos : Sabotage, isRare ? () => clients.Failure is not null : null);
        mover.Stop();
        machines.Heal();
        machines.AwaitReplacedProcesses(Recovery);
        clients.Finish(mistake == Mistake.None ? Recovery : 2 * Sabotage);
        return new Outcome(seed, world.Trace.Hash, clients.Work, settings.Features, world.Failure ?? clients.Failure);
    });

    private static Features FeaturesOf(int seed, Mistake mistake, FeatureDraw draw) => mistake switch
    {
        Mistake.None => new FeatureDraw(draw.With | Always, draw.Without | Unused).Of(seed),
        Mistake.IgnoresEpochOfMember => Always | Features.ConsumerGroups,
        Mistake.SkipsFlushes => Always | Features.UnflushedRecords,
        _ => Always,
    };
}
