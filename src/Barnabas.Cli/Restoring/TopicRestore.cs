using System.Collections.Immutable;
using System.CommandLine;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Restoring;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using static Barnabas.Broker.Restoring.RestoreWords;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas restore --topic</c>: copies one topic from the backup into a new topic of a running cluster.</summary>
internal sealed class TopicRestore
{
    private const string RetentionMs = "retention.ms";

    /// <summary>While the records are copied, the topic must neither refuse them for their age, nor stamp or expire them.</summary>
    private static readonly Dictionary<string, string> WhileCopying = new()
    {
        ["message.timestamp.type"] = "CreateTime",
        ["message.timestamp.before.max.ms"] = $"{long.MaxValue}",
        ["message.timestamp.after.max.ms"] = $"{long.MaxValue}",
        ["max.message.bytes"] = $"{int.MaxValue}",
        [RetentionMs] = "-1",
    };

    public Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "Brings back only this topic, into the running cluster.");

    public IEnumerable<Option> Options => [Topic, As, .. Connection.All];

    private Option<string?> As { get; } = Flags.Text("--as", "topic", "With --topic, the topic to create (default: the same name).");

    private Connection Connection { get; } = Connection.ForChanging();

    public async Task<int> RunAsync(Invocation run, RemoteSegments segments, RestoreRequest request)
    {
        TopicCopy copy = await TopicCopy.FindAsync(segments, request, run.Require(Topic), run.Cancellation).ConfigureAwait(false);
        RestoreText.Show(run.Results, copy);
        if (request.IsDryRun)
        {
            run.Results.Tell("This was a dry run, so nothing has changed.");
            return 0;
        }

        if (copy.Damage.Any() && !request.AcceptsLoss)
        {
            throw new ToolException("The store has lost some of the records. Put the objects back, or add --accept-loss.");
        }

        string name = run.Get(As) ?? copy.Topic.Name;
        await using AdminClient admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        await CreateAsync(admin, name, copy.Topic, run.Cancellation).ConfigureAwait(false);
        long records;
        try
        {
            records = await CopyAsync(run, copy, name).ConfigureAwait(false);
            await ApplySettingsAsync(admin, name, copy.Topic, run.Cancellation).ConfigureAwait(false);
        }
        catch
        {
            run.Context.Error.WriteLine($"{name} is incomplete. Delete it, and run the command again with --point {copy.Point.Round}.");
            throw;
        }

        run.Results.Tell($"Copied {Count(records, "record")} into {name}. They have new offsets, and no group has a position there.");
        string before = copy.Topic.Settings.GetValueOrDefault(RetentionMs) ?? $"{copy.Point.Cluster.DefaultRetention?.Ms}";
        if (before != "-1")
        {
            run.Results.Tell($"Its {RetentionMs} is -1, because the records have aged since the deletion. It was {before}: set it again.");
        }

        return 0;
    }

    private static async Task CreateAsync(AdminClient admin, string name, SavedTopic saved, CancellationToken cancellation)
    {
        var cluster = await admin.DescribeClusterAsync(null, cancellation).ConfigureAwait(false);
        int replicas = Math.Min(saved.Partitions[0].Replicas.Count, cluster.Nodes.Length);
        var topic = new NewTopic(name, saved.Partitions.Count, (short)replicas)
        {
            Configs = saved.Settings.ToImmutableDictionary().SetItems(WhileCopying),
        };
        try
        {
            (await admin.CreateTopicsAsync([topic], null, cancellation).ConfigureAwait(false))[name].EnsureSuccess();
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.TopicAlreadyExists)
        {
            throw new ToolException($"The cluster has a topic {name}, and a restore only fills a new one. Choose a name with --as.", failure);
        }
    }

    private static async Task ApplySettingsAsync(AdminClient admin, string name, SavedTopic saved, CancellationToken cancellation)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> changes = new()
        {
            [ConfigResource.Topic(name)] =
            [
                .. from key in WhileCopying.Keys
                   where key != RetentionMs
                   select saved.Settings.TryGetValue(key, out string? value) ? ConfigAlteration.Set(key, value) : ConfigAlteration.Delete(key),
            ],
        };
        (await admin.IncrementalAlterConfigsAsync(changes, null, cancellation).ConfigureAwait(false)).EnsureSuccess();
    }

    private async Task<long> CopyAsync(Invocation run, TopicCopy copy, string name)
    {
        var options = await Connection.ProducerOptionsAsync(Connection.PropertiesOf(run.Parsed), run.Parsed, run.Context, run.Cancellation)
            .ConfigureAwait(false);
        await using var appender = new TopicAppender(options, name, run.Cancellation);
        using var progress = new RestoreProgress(run, static offsets => Count(offsets, "offset"));
        long[] starts = [.. copy.Partitions.Select(static partition => partition.Start)];
        await foreach (var (partition, batch) in copy.ReadCommittedAsync(progress.Show).ConfigureAwait(false))
        {
            await appender.AppendAsync(partition, batch, starts[partition]).ConfigureAwait(false);
        }

        await appender.FlushAsync().ConfigureAwait(false);
        return appender.Records;
    }
}
