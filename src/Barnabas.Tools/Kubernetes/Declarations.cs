using System.Collections.Immutable;
using System.Text.Json;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Operations.Access;
using Barnabas.Operations.Settings;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Kubernetes;

/// <summary>Creates and updates the topics, users and ACLs of a release. It deletes nothing, and can be repeated.</summary>
internal sealed class Declarations(Invocation run, AdminClient admin)
{
    private static readonly AclMistakes Mistakes = new("set prefixed: true");

    /// <summary>Needs no cluster, because declared ACLs name no hosts.</summary>
    /// <exception cref="ToolException">A deny rule would not apply to what it seems to name.</exception>
    public static void Check(Release release) =>
        Mistakes.Report(release.Acls.Where(static acl => acl.Deny).SelectMany(static acl => acl.ToBindings()), matchesRanges: false, Refuse);

    public async Task ApplyAsync(Release release, PodFiles files)
    {
        Check(release);

        // The ACLs come first, so that a new user never has what a new rule denies.
        AclBinding[] acls = [.. release.Acls.OrderBy(static acl => !acl.Deny).SelectMany(static acl => acl.ToBindings()).Distinct()];
        if (acls.Length > 0)
        {
            await new AccessChanges(admin, run.Cancellation).AddAclsAsync(acls, Mistakes, Warn).ConfigureAwait(false);
        }

        foreach (DeclaredTopic topic in release.Topics)
        {
            await ApplyAsync(topic).ConfigureAwait(false);
        }

        if (release.Auth)
        {
            ScramAlteration[] users = [.. files.Users.Select(user => ScramAlteration.Upsert(user, ScramMechanism.Sha512, files.PasswordOf(user)))];
            (await admin.AlterUserScramCredentialsAsync(users, null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
        }
    }

    public async Task ApplyAsync(DeclaredTopic topic)
    {
        Dictionary<string, string> settings = Release.AsText(topic.Config ?? []);
        var wanted = new NewTopic(topic.Name, topic.Partitions, topic.Replicas) { Configs = settings.ToImmutableDictionary() };
        var created = await admin.CreateTopicsAsync([wanted], null, run.Cancellation).ConfigureAwait(false);
        if (created[topic.Name].Error?.Code != ErrorCode.TopicAlreadyExists)
        {
            created.EnsureSuccess();
            run.Results.Tell($"Created the topic {topic.Name}.");
            return;
        }

        var described = await admin.DescribeTopicsAsync([topic.Name], null, run.Cancellation).ConfigureAwait(false);
        var partitions = described.EnsureSuccess()[topic.Name].Partitions;
        if (topic.Partitions < partitions.Length || topic.Replicas < partitions[0].Replicas.Length)
        {
            // No error, or a rollback to earlier values would fail.
            run.Results.Tell($"{topic.Name} has more partitions or replicas than the values say, and keeps them.");
        }

        if (topic.Partitions > partitions.Length)
        {
            Dictionary<string, NewPartitions> more = new() { [topic.Name] = new NewPartitions(topic.Partitions.Value) };
            (await admin.CreatePartitionsAsync(more, null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
        }

        if (settings.Count > 0)
        {
            var values = settings.ToDictionary(static pair => pair.Key, static pair => (string?)pair.Value);
            try
            {
                await new SettingsChange(ConfigResource.Topic(topic.Name), values).ApplyAsync(admin, run.Cancellation).ConfigureAwait(false);
            }
            catch (KafkaException failure)
            {
                throw failure.Told($"{topic.Name}: {failure.Message}");
            }
        }
    }

    /// <summary>An allow rule that matches nothing grants nothing, and its odd name may be meant, so it blocks no upgrade.</summary>
    private void Warn(AclBinding acl, string mistake) =>
        run.Context.Error.WriteLine($"WARN Check the rule in acls for {acl.Principal} and '{acl.ResourceName}'. {mistake}");

    private static void Refuse(AclBinding acl, string mistake) => throw new ToolException(
        $"Correct the rule in acls for {acl.Principal} and '{acl.ResourceName}'. {mistake} No ACL, topic or user was changed.");
}

internal sealed record DeclaredTopic(
    string Name, int? Partitions = null, short? Replicas = null, Dictionary<string, JsonElement>? Config = null);

/// <summary>Rights on one resource. The chart's schema makes sure that exactly one is named.</summary>
internal sealed record DeclaredAcl(
    string User, AclOperation[] Operations, string? Topic, string? Group, string? TransactionalId, bool Cluster, bool Prefixed, bool Deny)
{
    public IEnumerable<AclBinding> ToBindings()
    {
        var (type, name) = this switch
        {
            { Topic: { } topic } => (AclResourceType.Topic, topic),
            { Group: { } group } => (AclResourceType.Group, group),
            { TransactionalId: { } id } => (AclResourceType.TransactionalId, id),
            { Cluster: true } => (AclResourceType.Cluster, "kafka-cluster"),
            _ => throw new ToolException($"An ACL of {User} needs one of topic, group, transactionalId and cluster."),
        };
        return Operations.Select(operation => new AclBinding(type, name, $"User:{User}", operation)
        {
            PatternType = Prefixed ? AclPatternType.Prefixed : AclPatternType.Literal,
            Permission = Deny ? AclPermission.Deny : AclPermission.Allow,
        });
    }
}
