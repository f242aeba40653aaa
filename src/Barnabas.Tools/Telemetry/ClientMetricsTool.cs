using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Protocol.Java;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Telemetry;

/// <summary><c>kafka-client-metrics</c>: manages the subscriptions that make clients push their metrics (KIP-714).</summary>
internal sealed class ClientMetricsTool : Tool
{
    /// <summary>In the order in which Kafka's tool prints them.</summary>
    private static readonly string[] Keys = ["interval.ms", "match", "metrics"];

    internal override string Name => "client-metrics";

    internal override string Summary => "Chooses which clients push which of their metrics to the brokers.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --alter --name producers --metrics org.apache.kafka.producer. --interval 30000",
        "--bootstrap-server localhost:9092 --describe",
    ];

    internal override IEnumerable<Option> Options => [.. Connection.All, Alter, Delete, Describe, List, Subscription, GenerateName, Interval, Match, Metrics];

    private Connection Connection { get; } = new();

    private Option<bool> Alter { get; } = Flags.Switch("--alter", "Creates or changes a subscription.");

    private Option<bool> Delete { get; } = Flags.Switch("--delete", "Deletes a subscription.");

    private Option<bool> Describe { get; } = Flags.Switch("--describe", "Shows one subscription, or all.");

    private Option<bool> List { get; } = Flags.Switch("--list", "Lists the names of the subscriptions.");

    private Option<string?> Subscription { get; } = Flags.Text("--name", "name", "The name of the subscription.");

    private Option<bool> GenerateName { get; } = Flags.Switch("--generate-name", "Names a new subscription with a random id.");

    private Option<string?> Interval { get; } = Flags.Text("--interval", "ms", "The time between two pushes of a client; empty for the default of 5 minutes.");

    private Option<string[]> Match { get; } = Flags.Texts(
        "--match",
        "k1=v1,k2=v2",
        "Patterns that a client must match, for client_id, client_instance_id, client_software_name, client_software_version, client_source_address or "
        + "client_source_port; empty for all clients.");

    private Option<string[]> Metrics { get; } = Flags.Texts("--metrics", "m1,m2", "Prefixes of the names of the metrics; * for all.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        Check(run);
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        if (run.Has(Describe))
        {
            return await DescribeAsync(run, admin).ConfigureAwait(false);
        }

        await (run.Has(Alter) ? AlterAsync(run, admin) : run.Has(Delete) ? DeleteAsync(run, admin) : ListAsync(run, admin)).ConfigureAwait(false);
        return 0;
    }

    private static ConfigResource ResourceOf(string name) => new(ConfigResourceType.ClientMetrics, name);

    private static async Task<string[]> NamesAsync(Invocation run, AdminClient admin)
    {
        var resources = await admin.ListConfigResourcesAsync([ConfigResourceType.ClientMetrics], null, run.Cancellation).ConfigureAwait(false);
        return [.. resources.Select(static resource => resource.Name).Order(StringComparer.Ordinal)];
    }

    private static async Task ChangeAsync(Invocation run, AdminClient admin, string name, ConfigAlteration[] alterations)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> request = new() { [ResourceOf(name)] = alterations };
        _ = (await admin.IncrementalAlterConfigsAsync(request, null, run.Cancellation).ConfigureAwait(false))[ResourceOf(name)].EnsureSuccess();
    }

    private static async Task ListAsync(Invocation run, AdminClient admin)
    {
        string[] names = await NamesAsync(run, admin).ConfigureAwait(false);
        run.Results.Show(
            names.Aggregate(new Listing("Subscriptions", "Name"), static (all, name) => all.Add(name)), text => text.WriteLines(names));
    }

    private void Check(Invocation run)
    {
        run.RequireOneOf(Alter, Delete, Describe, List);
        if (run.Has(Alter))
        {
            run.RequireOneOf(Subscription, GenerateName);
            if (run.Get(Interval) is { Length: > 0 } interval && !JavaText.TryParse(interval, out int _))
            {
                throw new UsageException("Invalid interval value. Enter an integer, or leave empty to reset.");
            }

            return;
        }

        run.Refuse((run.Has(Delete) ? Delete : run.Has(Describe) ? Describe : List).Name, GenerateName, Interval, Match, Metrics);
        if (run.Has(List))
        {
            run.Refuse(List.Name, Subscription);
        }
        else if (run.Has(Delete))
        {
            run.Require(Subscription);
        }
    }

    private async Task AlterAsync(Invocation run, AdminClient admin)
    {
        string name = run.Get(Subscription) ?? KafkaUuid.ToText(KafkaUuid.Create(run.Context.Random));
        var changes = Keys.Zip([run.Get(Interval), Joined(Match), Joined(Metrics)], static (key, value) => (Key: key, Value: value))
            .Where(static change => change.Value is not null)
            .Select(static change => change.Value is "" ? ConfigAlteration.Delete(change.Key) : ConfigAlteration.Set(change.Key, change.Value!));
        await ChangeAsync(run, admin, name, [.. changes]).ConfigureAwait(false);
        if (run.Results.Form == OutputForm.Json)
        {
            // A script needs the name if it was generated.
            run.Results.Show(new Listing("Subscriptions", "Name").Add(name), static _ => { });
        }

        run.Results.Tell($"Altered client metrics config for {name}.");

        // Kafka's parser drops empty items.
        string? Joined(Option<string[]> flag) =>
            run.Has(flag) ? string.Join(',', run.All(flag).SelectMany(static items => items.Split(',', StringSplitOptions.RemoveEmptyEntries))) : null;
    }

    private async Task DeleteAsync(Invocation run, AdminClient admin)
    {
        string name = run.Require(Subscription);
        var stored = (await admin.DescribeConfigsAsync([ResourceOf(name)], null, run.Cancellation).ConfigureAwait(false))[ResourceOf(name)].Value;
        await ChangeAsync(run, admin, name, [.. stored.Entries.Keys.Select(ConfigAlteration.Delete)]).ConfigureAwait(false);
        run.Results.Tell($"Deleted client metrics config for {name}.");
    }

    /// <returns>The exit code: 1 if the named subscription does not exist, as in <c>kafka-configs</c>. Kafka's tool returns 0 in this case.</returns>
    private async Task<int> DescribeAsync(Invocation run, AdminClient admin)
    {
        string? named = run.Get(Subscription);
        ConfigResource[] resources = [.. (await NamesAsync(run, admin).ConfigureAwait(false)).Where(name => named is null || name == named).Select(ResourceOf)];
        if (named is not null && resources.Length == 0)
        {
            (run.Results.Form == OutputForm.Json ? run.Context.Error : run.Out)
                .WriteLine($"The client metric resource {named} doesn't exist and doesn't have dynamic config.");
            return ToolRunner.Failure;
        }

        var described = await admin.DescribeConfigsAsync(resources, null, run.Cancellation).ConfigureAwait(false);
        Listing listing = new("Subscriptions", "Name", "Config", "Value");
        List<string> lines = [];
        foreach (var resource in resources)
        {
            lines.Add($"Client metrics configs for {resource.Name} are:");
            foreach (var entry in described[resource].Value.Entries.Values.OrderBy(static entry => Array.IndexOf(Keys, entry.Name)))
            {
                listing.Add(resource.Name, entry.Name, entry.Value);
                lines.Add($"  {entry.Name}={entry.Value ?? "null"}");
            }
        }

        run.Results.Show(listing, text => lines.ForEach(text.WriteLine));
        return 0;
    }
}
