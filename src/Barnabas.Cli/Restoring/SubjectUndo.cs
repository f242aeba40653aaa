using System.Text.Json.Nodes;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client.Serialization;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Records;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Registry.Records;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Barnabas.Tools.Schemas;
using static Barnabas.Protocol.Diagnostics.Wording;
using RegistryException = Barnabas.Schemas.Remote.RegistryException;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas undo --subject</c>: imports a subject's deleted versions from the backup, with their ids. Used once.</summary>
/// <param name="site">Its name is that of the subject.</param>
/// <param name="flags">Name the registry.</param>
internal sealed class SubjectUndo(RestoreSite site, RevertFlags flags)
{
    private readonly string _escaped = RegistryClient.Escape(site.Name);

    private Invocation Run => site.Run;

    private string Name => site.Name;

    public async Task RunAsync(long? sinceMs)
    {
        SubjectHistory history = await ReadAsync(sinceMs).ConfigureAwait(false);
        using ToolRegistry registry = ToolRegistry.Named(Run, flags.Connection, new SchemaRegistryOptions())
            ?? await LocalRegistry.FindAsync(Run, site.Admin).ConfigureAwait(false)
            ?? throw new UsageException($"The cluster's schema registry is unknown: add {flags.Registry!.Name}.");
        await ToolRegistry.ReportingAsync(() => UndoAsync(registry.Client, history)).ConfigureAwait(false);
    }

    private static string Describe(SchemaVersion version) => version switch
    {
        { Version: 0 } => $"Id {version.Id} comes back as a soft-deleted version with a new number, because another schema has its number.",
        { Deleted: true } => $"Version {version.Version} comes back with id {version.Id}, but stays soft-deleted.",
        _ => $"Version {version.Version} comes back with id {version.Id}.",
    };

    /// <summary>Takes each record from the earliest point that has it, because compaction removes deleted schemas.</summary>
    private async Task<SubjectHistory> ReadAsync(long? sinceMs)
    {
        PointHistory points = await site.PointsAsync().ConfigureAwait(false);
        if (points.List.Latest.Cluster.ClusterId != site.ClusterId && site.Request.From is null)
        {
            throw new ToolException(
                $"{site.Segments.Store.Location} has the backup of cluster {points.List.Latest.Cluster.ClusterId}, not of {site.ClusterId}.");
        }

        TopicHistory saved = await TopicHistory.AllAsync(points, InternalTopic.Schemas, Run.Cancellation).ConfigureAwait(false);
        var history = new SubjectHistory(SubjectName.Parse(Name), sinceMs);
        if (saved.States is [.., var last])
        {
            TopicCopy copy = await TopicCopy.JoinAsync(site.Segments, saved.Of(last.Topic.Id), undoesCompaction: true, Run.Cancellation)
                .ConfigureAwait(false);
            if (copy.Damage.FirstOrDefault() is { } damage && !site.Request.AcceptsLoss)
            {
                throw new ToolException($"{damage} Some versions may therefore be missing. To restore the others, add --accept-loss.");
            }

            await foreach (var (_, batch) in copy.ReadCommittedAsync(static (_, _) => { }).ConfigureAwait(false))
            {
                using BatchRecords records = SavedBatches.Open(batch);
                foreach (Record record in records)
                {
                    history.Add(record.Timestamp, record.KeySpan, record.ValueSpan);
                }
            }
        }

        return history.IsEmpty
            ? throw new ToolException($"The backup has no subject {Name}. Check the name, which is like orders-value.")
            : history;
    }

    /// <summary>Returns the number of imported versions.</summary>
    private async Task<int> UndoAsync(RegistryClient registry, SubjectHistory history)
    {
        int[] live = await registry.ListVersionsAsync(Name, Run.Cancellation).ConfigureAwait(false);
        List<(int, int, bool)> present = [];
        foreach (JsonNode? number in (await FindAsync(registry, $"/subjects/{_escaped}/versions?deleted=true").ConfigureAwait(false))?.AsArray() ?? [])
        {
            var version = await registry.GetVersionAsync(Name, (int)number!, deleted: true, Run.Cancellation).ConfigureAwait(false);
            present.Add((version.Version, version.Id, live.Contains(version.Version)));
        }

        List<SchemaVersion> missing = history.MissingFrom(present);
        string? mode = (string?)(await FindAsync(registry, $"/mode/{_escaped}").ConfigureAwait(false))?["mode"];
        if (missing is [])
        {
            Run.Results.Tell($"There is nothing to undo: {Name} lacks no version that the backup has. For earlier deletions, add --since.");
            Run.Results.Tell(mode == RegistryMode.Import ? [$"It is in the mode IMPORT. To end that, run barnabas schemas mode {Name} --reset."] : []);
            return 0;
        }

        Run.Results.Tell(missing.Select(Describe));
        if (site.Request.IsDryRun)
        {
            Run.Results.Tell("This was a dry run, so nothing has changed.");
            return 0;
        }

        await flags.Confirmation.RequireAsync(Run, $"imports {Count(missing.Count, "version")} into {Name}").ConfigureAwait(false);
        await SendAsync(registry, "PUT", $"/mode/{_escaped}?force=true", new JsonObject { ["mode"] = RegistryMode.Import }).ConfigureAwait(false);
        try
        {
            await ImportAsync(registry, missing, live is [] ? history.Config : null).ConfigureAwait(false);
        }
        finally
        {
            // An interrupted run has left the mode IMPORT.
            mode = mode == RegistryMode.Import ? history.Mode : mode;
            await SendAsync(registry, mode is null ? "DELETE" : "PUT", $"/mode/{_escaped}", mode is null ? null : new JsonObject { ["mode"] = mode })
                .ConfigureAwait(false);
        }

        Run.Results.Tell($"Imported {Count(missing.Count, "version")} into {Name}, so records with their ids can be read again.");
        return missing.Count;
    }

    private async Task ImportAsync(RegistryClient registry, List<SchemaVersion> versions, ScopeConfig? config)
    {
        if (config is not null && await FindAsync(registry, $"/config/{_escaped}").ConfigureAwait(false) is null)
        {
            await SendAsync(registry, "PUT", $"/config/{_escaped}", JsonObject.Create(config.Members)).ConfigureAwait(false);
        }

        foreach (SchemaVersion version in versions)
        {
            JsonNode? body = JsonNode.Parse(RecordValues.Schema(version).Value);
            await SendAsync(registry, "POST", $"/subjects/{_escaped}/versions", body).ConfigureAwait(false);
        }
    }

    /// <summary>Returns null if the registry has no such thing.</summary>
    private async Task<JsonNode?> FindAsync(RegistryClient registry, string target)
    {
        try
        {
            return await registry.SendAsync("GET", target, null, static json => json, Run.Cancellation).ConfigureAwait(false);
        }
        catch (RegistryException failure) when (failure.Status == 404)
        {
            return null;
        }
    }

    /// <summary>Not cancelled, because Ctrl-C must not leave the subject in the mode IMPORT.</summary>
    private static Task<JsonNode> SendAsync(RegistryClient registry, string method, string target, JsonNode? body) =>
        registry.SendAsync(method, target, body, static json => json, CancellationToken.None);
}
