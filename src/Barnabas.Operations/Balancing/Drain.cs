using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Balancing;
using Barnabas.Operations.Settings;
using Barnabas.Protocol.Errors;

namespace Barnabas.Operations.Balancing;

/// <summary>The emptying of a broker or, if <c>Directory</c> is not null, of one of its log directories. Immutable.</summary>
internal sealed record Drain(int Broker, string? Directory = null)
{
    public const string Cordon = "cordoned.log.dirs";

    /// <exception cref="OperationException">The cluster has no such broker or directory.</exception>
    public static Drain Find(ClusterSnapshot cluster, int id, string? directory = null)
    {
        if (!cluster.Brokers.TryGetValue(id, out var broker))
        {
            throw new OperationException($"There is no broker {id}. The brokers are {string.Join(", ", cluster.Brokers.Keys.Order())}.");
        }

        string? path = directory?.TrimEnd('/', '\\');
        string[] paths = [.. broker.Disks.Select(static disk => disk.Path)];
        if (path is not null && !paths.Contains(path))
        {
            throw new OperationException(paths.Length == 0
                ? $"Broker {id} is down, so what is in {directory} is unknown. Start it, or drain the whole broker."
                : $"Broker {id} has no log directory {directory}. It has {string.Join(", ", paths)}.");
        }

        return new Drain(id, path);
    }

    public Goals GoalsIn(ClusterSnapshot cluster, long? throttle = null) =>
        Goals.Of(cluster, throttle) with { UpTo = Goal.Factor, DrainedBroker = Broker, DrainedDirectory = Directory };

    /// <summary>Plans the drain. It leaves behind the partitions that the plan refuses.</summary>
    /// <exception cref="OperationException">No partition can leave.</exception>
    public BalancePlan Plan(ClusterSnapshot cluster)
    {
        BalancePlan plan = Planner.Plan(cluster, GoalsIn(cluster));
        return plan.IsImpossible ? throw new OperationException([BalanceText.Impossible, .. BalanceText.Few(plan.Refusals)]) : plan;
    }

    /// <summary>Checks the user's rights, and keeps new replicas away.</summary>
    /// <returns>A warning if there is no cordon, and the directory of the broker's metadata log if that is known.</returns>
    public async Task<(string? Warning, string? MetadataDirectory)> PrepareAsync(BalanceWork work, ClusterSnapshot cluster, BalancePlan plan)
    {
        await work.RequireRightsAsync(plan).ConfigureAwait(false);
        if (!cluster.IsUp(Broker))
        {
            return (NotCordoned("it is down"), null);
        }

        var resource = ConfigResource.Broker(Broker);
        var described = await work.Admin.DescribeConfigsAsync([resource], null, work.Cancellation).ConfigureAwait(false);
        var settings = described.EnsureSuccess()[resource].Entries.ToDictionary(static pair => pair.Key, static pair => pair.Value.Value);
        return (await CordonAsync(work, settings).ConfigureAwait(false), MetadataDirectory(settings));
    }

    private async Task<string?> CordonAsync(BalanceWork work, Dictionary<string, string?> settings)
    {
        if (!settings.TryGetValue(Cordon, out string? present))
        {
            return NotCordoned("its release has no cordons");
        }

        // The setting has to repeat the spelling of log.dirs.
        string? own = Array.Find(Items(settings.GetValueOrDefault("log.dirs")), item => item.TrimEnd('/', '\\') == Directory) ?? Directory;
        string value = own is null || present == "*" ? "*" : string.Join(',', Items(present).Union([own]));
        try
        {
            var change = new SettingsChange(ConfigResource.Broker(Broker), new Dictionary<string, string?> { [Cordon] = value });
            await change.ApplyAsync(work.Admin, work.Cancellation).ConfigureAwait(false);
            return null;
        }
        catch (KafkaException failure) when (failure.Code is ErrorCode.InvalidConfig or ErrorCode.InvalidRequest)
        {
            return NotCordoned(failure.Message.TrimEnd('.'));
        }
    }

    private string NotCordoned(string reason) => $"Broker {Broker} was not cordoned ({reason}), so new topics may still use it.";

    private static string? MetadataDirectory(Dictionary<string, string?> settings)
    {
        string? paths = settings.GetValueOrDefault("metadata.log.dir") ?? settings.GetValueOrDefault("log.dirs") ?? settings.GetValueOrDefault("log.dir");
        return string.IsNullOrEmpty(settings.GetValueOrDefault("zookeeper.connect")) ? Items(paths).FirstOrDefault()?.TrimEnd('/', '\\') : null;
    }

    private static string[] Items(string? list) => list?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
}
