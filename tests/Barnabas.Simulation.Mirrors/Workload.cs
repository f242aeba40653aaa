using Barnabas.Client;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Simulation.Mirrors;

/// <summary>The clients of the cluster that is the source, and what happens to both clusters.</summary>
internal sealed class Workload(Rules rules)
{
    public const string Service = "service";
    public const string ShortRetention = "1";

    public static readonly TopicPartition Output = new("results", 0);

    private const long TombstoneMs = 60_000;
    private const int Keys = 12;

    private static readonly TopicPartition Input = new("orders", 0);

    private World World => rules.World;

    private ModelCluster Cluster => rules.Source;

    public void CreateTopics()
    {
        Create("orders", "delete", "-1");
        Create("results", "delete", "-1");
        Create("state", "compact", "-1");
    }

    public ModelTopic CreateWithRecords(string name)
    {
        Create(name, "delete", "-1");
        Write(Cluster.Topics[name], Cluster.Topics[name].Logs[0], producer: -1);
        return Cluster.Topics[name];
    }

    /// <summary>Changes and deletes keys, and waits until compaction has removed the tombstones.</summary>
    public async Task ExpireTombstonesAsync()
    {
        ModelTopic topic = Cluster.Topics["state"];
        Enumerable.Range(0, World.Random.Next(2, Keys)).ToList().ForEach(_ => Write(topic, topic.Logs[0], producer: -1));
        Clean(topic, topic.Logs[0]);
        await World.WaitAsync(TombstoneMs + 1);
        Clean(topic, topic.Logs[0]);
    }

    /// <summary>
    /// Loses the last records of a compacted partition, and compacts away what takes their offsets. A run may append to the
    /// lost records, because only a comparison of the keys can tell.
    /// </summary>
    public void CutBackAndCompact()
    {
        rules.IsDisturbed = true;
        ModelTopic topic = Cluster.Topics["state"];
        ModelLog log = topic.Logs[0];
        long end = log.End;
        log.Tip?.History().ToList().ForEach(static entry => entry.IsSaved = true);
        log.Truncate(World.Random.Next(1, 5));
        log.Epoch++;
        long producer = rules.Entries.Count;
        while (log.End < end)
        {
            Write(topic, log, producer);
        }

        log.EndTransaction(producer, commits: false);
        Write(topic, log, producer: -1);
        Clean(topic, log);
    }

    /// <summary>
    /// Writes records, compacts away those that they replace, and loses them again. The log then ends as it did before.
    /// Returns it, for the caller to change its leader's epoch or process.
    /// </summary>
    public ModelLog CompactAndCutBack()
    {
        const int Batches = 4;
        rules.IsDisturbed = true;
        ModelLog log = WriteState(Batches);
        log.Compact(World.NowMs, TombstoneMs);
        log.Truncate(Batches);
        return log;
    }

    public ModelLog WriteState(int batches)
    {
        ModelTopic topic = Cluster.Topics["state"];
        Enumerable.Range(0, batches).ToList().ForEach(_ => Write(topic, topic.Logs[0], producer: -1));
        return topic.Logs[0];
    }

    public void OpenTransaction() => Write(Cluster.Topics[Output.Topic], Cluster.Find(Output)!, producer: rules.Entries.Count);

    /// <summary>Does one thing that clients and brokers do every day.</summary>
    public void Step()
    {
        var (_, topic, log) = World.Pick([.. Cluster.Logs]);
        switch (World.Random.Next(100))
        {
            case < 45:
                Write(topic, log, producer: -1);
                break;
            case < 55:
                Write(topic, log, log.OpenProducers is [_, ..] open && World.Chance(0.5) ? World.Pick(open) : rules.Entries.Count);
                break;
            case < 72 when log.OpenProducers.Count > 0:
                log.EndTransaction(World.Pick(log.OpenProducers), commits: World.Chance(0.6));
                break;
            case < 85:
                Serve();
                break;
            case < 91 when !log.KeepsEvidence:
                Clean(topic, log);
                break;
            case 92:
                log.Leader = World.Random.Next(ModelCluster.Brokers);
                log.Epoch++;
                break;
            case 93:
                Cluster.Starts[log.Leader]++;
                break;
            case 94 when World.Chance(0.1):
                topic.GrowTo(topic.Logs.Count + 1);
                break;
            case 95 when World.Chance(0.05):
                Create($"topic{Cluster.Topics.Count}", "delete", "-1");
                break;
        }
    }

    public void StopClients()
    {
        Cluster.ActiveGroups.Clear();
        foreach (var (_, _, log) in Cluster.Logs)
        {
            log.OpenProducers.ToList().ForEach(producer => log.EndTransaction(producer, commits: World.Chance(0.5)));
        }
    }

    public void CauseDisaster()
    {
        rules.IsDisturbed = true;
        var (partition, topic, log) = World.Pick([.. Cluster.Logs]);
        switch (World.Random.Next(5))
        {
            case 0 or 1:
                // Old brokers report no epochs, and a single one that lost its power keeps its epoch.
                bool restarts = World.Chance(0.5);
                World.Trace($"the source cuts {partition} back, after {(restarts ? "a restart" : "an election")}");
                log.Truncate(World.Random.Next(1, 5));
                log.KeepsEvidence = true;
                Cluster.Starts[log.Leader] += restarts ? 1 : 0;
                log.Epoch += restarts ? 0 : 1;
                Enumerable.Range(0, World.Random.Next(12)).ToList().ForEach(_ => Write(topic, log, producer: -1));
                break;
            case 2:
                World.Trace("the source is restored");
                Cluster.Id += "-restored";
                Array.Fill(Cluster.Starts, Cluster.Starts.Max() + 1);
                Cluster.Logs.ToList().ForEach(static one => one.Topic.Logs[one.Partition.Partition] = one.Log.EmptyAtEnd());
                break;
            case 3:
                World.Trace($"the source recreates {partition.Topic}");
                Cluster.Delete(partition.Topic);
                Create(partition.Topic, topic.Settings["cleanup.policy"], ShortRetention);
                break;
            default:
                World.Trace($"the destination cuts {partition} back");
                rules.Destination.Find(partition)?.TruncateCopy(World.Random.Next(1, 5));
                break;
        }
    }

    private void Create(string name, string policy, string retention)
    {
        Dictionary<string, string> settings = new() { ["cleanup.policy"] = policy, ["retention.ms"] = retention, ["delete.retention.ms"] = $"{TombstoneMs}" };
        settings["min.insync.replicas"] = "2";
        Cluster.Topics[name] = new ModelTopic(World.NewId(), settings).GrowTo(World.Random.Next(1, 3));
    }

    private void Write(ModelTopic topic, ModelLog log, long producer)
    {
        var batch = new Entry[World.Random.Next(1, 4)];
        for (int index = 0; index < batch.Length; index++)
        {
            batch[index] = new Entry(rules.Entries.Count, log.End + index, index == 0 ? log.Tip : batch[index - 1])
            {
                Key = (byte)World.Random.Next(Keys),
                IsTombstone = topic.IsCompacted && World.Chance(0.3),
                WrittenMs = World.NowMs,
                IsCommitted = producer < 0,
            };
            rules.Entries.Add(batch[index]);
        }

        log.Append(batch, producer);
    }

    /// <summary>The service writes its output, and then commits its input. The commit's metadata says where the output ended.</summary>
    private void Serve()
    {
        ModelLog output = Cluster.Find(Output)!;
        Write(Cluster.Topics[Output.Topic], output, producer: -1);
        Cluster.ActiveGroups.Add(Service);
        Cluster.Group(Service)[Input] = new GroupOffset(Cluster.Find(Input)!.StableEnd, $"{output.End}");
    }

    private void Clean(ModelTopic topic, ModelLog log)
    {
        if (topic.IsCompacted)
        {
            log.Compact(World.NowMs, TombstoneMs);
        }
        else if (World.Chance(0.3))
        {
            log.DeleteBefore(Math.Max(0, log.StableEnd - World.Random.Next(20)));
            log.Tip?.History().Where(entry => entry.Offset < log.Start).ToList().ForEach(static entry => entry.HasExpired = true);
        }
    }
}
