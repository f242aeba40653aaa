using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Operations.Settings;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Configs;

/// <summary>
/// Handles the configurations that brokers keep by resource: topics, brokers and their loggers, groups, client metrics. Owned by one run.
/// </summary>
internal sealed class ResourceConfigs(Invocation run, IAdminClient admin, ConfigEntity entity)
{
    private string Kind => entity.Type[..^1];

    /// <returns>The exit code: 1 if a named resource does not exist. Kafka's tool returns 0 in this case.</returns>
    public async Task<int> ShowAsync(bool all)
    {
        if (!all && entity.IsNamed && !(await NamesAsync(null).ConfigureAwait(false)).Contains(entity.Name!))
        {
            string sentence = $"The {Kind} '{entity.Name}' doesn't exist and doesn't have dynamic config.";
            (run.Results.Form == OutputForm.Json ? run.Context.Error : run.Out).WriteLine(sentence);
            return ToolRunner.Failure;
        }

        List<(string Name, ConfigEntry[] Entries)> found = [];
        var resources = (await NamesAsync(entity.Name).ConfigureAwait(false)).Select(ResourceOf).ToArray();
        if (resources.Length > 0)
        {
            var described = await admin.DescribeConfigsAsync(resources, new DescribeConfigsOptions { IncludeSynonyms = true }, run.Cancellation).ConfigureAwait(false);
            found.AddRange(resources.Select(resource => (resource.Name, described[resource].Value.Entries.Values.Where(entry => all || IsOwn(entry, resource)).ToArray())));
        }

        var listing = new Listing("Configurations", "Entity Type", "Entity Name", "Config", "Value", "Source", "Is Sensitive", "Is Read Only", "Synonyms");
        foreach (var (name, entries) in found)
        {
            foreach (var entry in entries)
            {
                listing.Add(
                    Kind, name.Length == 0 ? null : name, entry.Name, entry.Value, NameOf(entry.Source), entry.IsSensitive, entry.IsReadOnly,
                    entry.Synonyms.Select(static synonym => $"{NameOf(synonym.Source)}:{synonym.Name}={synonym.Value ?? "null"}"));
            }
        }

        run.Results.Show(listing, writer =>
        {
            foreach (var (name, entries) in found)
            {
                writer.WriteLine(name.Length == 0 ? $"Default configs for {entity.Type} in the cluster are:" : $"{(all ? "All" : "Dynamic")} configs for {Kind} {name} are:");
                foreach (var entry in entries)
                {
                    string synonyms = string.Join(", ", entry.Synonyms.Select(static synonym => $"{NameOf(synonym.Source)}:{synonym.Name}={synonym.Value ?? "null"}"));
                    writer.Write($"  {entry.Name}=");
                    run.Context.Data.WriteLine($"{entry.Value ?? "null"} sensitive={(entry.IsSensitive ? "true" : "false")} synonyms={{{synonyms}}}");
                }
            }
        });
        return 0;
    }

    public async Task AlterAsync(ConfigChange change)
    {
        var resource = ResourceOf(entity.Name!);
        if (resource.Type == ConfigResourceType.BrokerLogger)
        {
            await RequireLoggersAsync(resource, [.. change.Added.Keys, .. change.Deleted]).ConfigureAwait(false);
        }

        KeyValuePair<string, string?>[] values =
        [
            .. change.Added.Select(static pair => new KeyValuePair<string, string?>(pair.Key, Units.Expand(pair.Key, pair.Value))),
            .. change.Deleted.Select(static key => new KeyValuePair<string, string?>(key, null)),
        ];
        await new SettingsChange(resource, values).ApplyAsync(admin, run.Cancellation).ConfigureAwait(false);
    }

    private async Task RequireLoggersAsync(ConfigResource resource, string[] loggers)
    {
        var described = (await admin.DescribeConfigsAsync([resource], null, run.Cancellation).ConfigureAwait(false))[resource].Value;
        string[] unknown = [.. loggers.Except(described.Entries.Keys)];
        if (unknown.Length > 0)
        {
            throw new ToolException($"Invalid broker logger(s): {string.Join(',', unknown)}");
        }
    }

    /// <summary>The given name, or the names of all existing resources.</summary>
    private async Task<IReadOnlyList<string>> NamesAsync(string? named)
    {
        if (named is not null)
        {
            return [named];
        }

        switch (entity.Type)
        {
            case EntityType.Topics:
                var topics = await admin.ListTopicsAsync(new ListTopicsOptions { ListInternal = true }, run.Cancellation).ConfigureAwait(false);
                return [.. topics.Select(static topic => topic.Name).Order(StringComparer.Ordinal)];
            case EntityType.Brokers or EntityType.BrokerLoggers:
                var cluster = await admin.DescribeClusterAsync(null, run.Cancellation).ConfigureAwait(false);
                return [.. cluster.Nodes.Select(static node => node.Id.ToString(CultureInfo.InvariantCulture)), ""];
            case EntityType.Groups:
                var groups = await admin.ListGroupsAsync(null, run.Cancellation).ConfigureAwait(false);
                return await WithConfiguredAsync(ConfigResourceType.Group, groups.Select(static group => group.GroupId)).ConfigureAwait(false);
            default:
                return await WithConfiguredAsync(ConfigResourceType.ClientMetrics, []).ConfigureAwait(false);
        }
    }

    /// <summary>These names, and those of resources that have a configuration but do not exist.</summary>
    private async Task<IReadOnlyList<string>> WithConfiguredAsync(ConfigResourceType type, IEnumerable<string> present)
    {
        var configured = await admin.ListConfigResourcesAsync([type], null, run.Cancellation).ConfigureAwait(false);
        return [.. present.Union(configured.Select(static resource => resource.Name)).Order(StringComparer.Ordinal)];
    }

    private ConfigResource ResourceOf(string name) => new(
        entity.Type switch
        {
            EntityType.Topics => ConfigResourceType.Topic,
            EntityType.Brokers => ConfigResourceType.Broker,
            EntityType.BrokerLoggers => ConfigResourceType.BrokerLogger,
            EntityType.Groups => ConfigResourceType.Group,
            _ => ConfigResourceType.ClientMetrics,
        },
        name);

    /// <summary>Whether the value was set for exactly this resource.</summary>
    private static bool IsOwn(ConfigEntry entry, ConfigResource resource) => resource.Type switch
    {
        ConfigResourceType.Topic => entry.Source == ConfigSource.DynamicTopic,
        ConfigResourceType.Broker => entry.Source == (resource.Name.Length == 0 ? ConfigSource.DynamicDefaultBroker : ConfigSource.DynamicBroker),
        ConfigResourceType.Group => entry.Source == ConfigSource.DynamicGroup,
        ConfigResourceType.ClientMetrics => entry.Source == ConfigSource.DynamicClientMetrics,
        _ => true,
    };

    /// <summary>The name in Kafka's Java client, which Kafka's tool prints.</summary>
    private static string NameOf(ConfigSource source) => source switch
    {
        ConfigSource.DynamicTopic => "DYNAMIC_TOPIC_CONFIG",
        ConfigSource.DynamicBroker => "DYNAMIC_BROKER_CONFIG",
        ConfigSource.DynamicDefaultBroker => "DYNAMIC_DEFAULT_BROKER_CONFIG",
        ConfigSource.StaticBroker => "STATIC_BROKER_CONFIG",
        ConfigSource.Default => "DEFAULT_CONFIG",
        ConfigSource.DynamicBrokerLogger => "DYNAMIC_BROKER_LOGGER_CONFIG",
        ConfigSource.DynamicClientMetrics => "DYNAMIC_CLIENT_METRICS_CONFIG",
        ConfigSource.DynamicGroup => "DYNAMIC_GROUP_CONFIG",
        _ => "UNKNOWN",
    };
}
