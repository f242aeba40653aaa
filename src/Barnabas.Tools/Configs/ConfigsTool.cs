using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Configs;

/// <summary>
/// <c>kafka-configs</c>: describes and changes the configurations of topics, brokers, groups and client metrics, as well as quotas and SCRAM
/// credentials.
/// </summary>
internal sealed class ConfigsTool : Tool
{
    internal override string Name => "configs";

    internal override string Summary => "Describes and changes configurations of topics, brokers and groups, quotas of clients and users, SCRAM credentials.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --describe --topic orders",
        "--bootstrap-server localhost:9092 --alter --topic orders --add-config retention.ms=86400000,cleanup.policy=[compact,delete]",
        "--bootstrap-server localhost:9092 --alter --user alice --add-config producer_byte_rate=1048576",
    ];

    internal override IEnumerable<Option> Options =>
        [Describe, Alter, All, .. Named.Keys, .. Defaults.Keys, Type, EntityName, Default, Add, AddFile, Delete, Force, .. Connection.WithControllers];

    internal Connection Connection { get; } = new();

    internal Option<bool> Describe { get; } = Flags.Switch("--describe", "Shows dynamic configurations; with --all, every configuration.");

    internal Option<bool> Alter { get; } = Flags.Switch("--alter", "Changes configurations.");

    internal Option<bool> All { get; } = Flags.Switch("--all", "Describes all configurations, including static values and defaults.");

    internal Option<string[]> Type { get; } = Flags.Texts("--entity-type", "type", $"What is meant: {string.Join(", ", EntityType.All)}; users and clients can be combined.");

    internal Option<string[]> EntityName { get; } = Flags.Texts("--entity-name", "name", "The name that belongs to --entity-type.");

    internal Option<bool> Default { get; } = Flags.Switch("--entity-default", "Instead of --entity-name: the default for all users, clients, brokers or addresses.");

    internal Option<string[]> Add { get; } = Flags.Texts("--add-config", "k1=v1,k2=[v1,v2]", "Configurations to set; put a value with commas in brackets.");

    internal Option<string?> AddFile { get; } = Flags.Text("--add-config-file", "file", "A properties file of configurations to set.");

    internal Option<string[]> Delete { get; } = Flags.Texts("--delete-config", "k1,k2", "Configurations to reset to their defaults.");

    internal Option<bool> Force { get; } = Flags.Switch("--force", "Accepted for compatibility; this tool never prompts.");

    /// <summary>Flags that give type and name at once.</summary>
    internal IReadOnlyDictionary<Option<string?>, string> Named { get; } = new Dictionary<Option<string?>, string>
    {
        [Flags.Text("--topic", "topic", "A topic.")] = EntityType.Topics,
        [Flags.Text("--client", "client id", "A client id.")] = EntityType.Clients,
        [Flags.Text("--user", "user", "A user's principal.")] = EntityType.Users,
        [Flags.Text("--broker", "id", "A broker.")] = EntityType.Brokers,
        [Flags.Text("--broker-logger", "id", "A broker, for the levels of its loggers.")] = EntityType.BrokerLoggers,
        [Flags.Text("--ip", "address", "An address.")] = EntityType.Ips,
        [Flags.Text("--client-metrics", "name", "A client metrics subscription.")] = EntityType.ClientMetrics,
        [Flags.Text("--group", "group", "A group.")] = EntityType.Groups,
    };

    /// <summary>Flags that stand for the default of a type.</summary>
    internal IReadOnlyDictionary<Option<bool>, string> Defaults { get; } = new Dictionary<Option<bool>, string>
    {
        [Flags.Switch("--client-defaults", "All client ids without quotas of their own.")] = EntityType.Clients,
        [Flags.Switch("--user-defaults", "All users without quotas of their own.")] = EntityType.Users,
        [Flags.Switch("--broker-defaults", "All brokers.")] = EntityType.Brokers,
        [Flags.Switch("--ip-defaults", "All addresses without quotas of their own.")] = EntityType.Ips,
    };

    internal override async Task<int> RunAsync(Invocation run)
    {
        run.RequireOneOf(Describe, Alter);
        if (run.Has(Describe))
        {
            run.Refuse(Describe.Name, Add, AddFile, Delete);
        }
        else
        {
            run.Refuse(Alter.Name, All);
        }

        var entities = EntitySelection.Of(run, this);
        var change = run.Has(Alter) ? ConfigChange.Of(run, this) : null;
        if (entities.FirstOrDefault(static entity => entity.Name is null) is { } unnamed && (change is not null || unnamed.Type == EntityType.BrokerLoggers))
        {
            throw new UsageException($"The name is missing: --entity-name is needed for {unnamed.Type}{(EntityType.HasDefault(unnamed.Type) ? ", or --entity-default" : "")}.");
        }

        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        if (EntityType.IsClient(entities[0].Type))
        {
            var quotas = new QuotaConfigs(run, admin, entities);
            await (change is null ? quotas.ShowAsync() : quotas.AlterAsync(change)).ConfigureAwait(false);
        }
        else
        {
            var resources = new ResourceConfigs(run, admin, entities[0]);
            if (change is null)
            {
                return await resources.ShowAsync(run.Has(All)).ConfigureAwait(false);
            }

            await resources.AlterAsync(change).ConfigureAwait(false);
        }

        if (change is not null)
        {
            var first = entities[0];
            run.Results.Tell(first.IsNamed ? $"Completed updating config for {first.Type[..^1]} {first.Name}." : $"Completed updating default config for {first.Type} in the cluster.");
        }

        return 0;
    }
}
