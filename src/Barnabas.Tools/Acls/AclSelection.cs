using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Protocol.Java;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Acls;

/// <summary>The flags of <c>kafka-acls</c> that name resources and rights, and the ACLs that they stand for. Immutable.</summary>
internal sealed class AclSelection
{
    private readonly Option<string[]> _topic = Flags.Texts("--topic", "name", "A topic, or * for all.");
    private readonly Option<string[]> _group = Flags.Texts("--group", "name", "A group, or * for all.");
    private readonly Option<string?> _cluster = Flags.TextOrNothing("--cluster", "kafka-cluster", "The cluster itself; its name may be left out.");
    private readonly Option<string[]> _transactionalId = Flags.Texts("--transactional-id", "id", "A transactional id, or * for all.");
    private readonly Option<string[]> _token = Flags.Texts("--delegation-token", "id", "A delegation token, or * for all.");
    private readonly Option<string[]> _user = Flags.Texts("--user-principal", "User:name", "A user whose tokens others may create or describe.");
    private readonly Option<string?> _pattern = Flags.Text(
        "--resource-pattern-type", "type", "literal (default) or prefixed. --list and --remove also take any (both) and match (all ACLs that apply).");

    private readonly Option<string[]> _operation = Flags.Texts("--operation", "name", "What is allowed or denied, such as Read, Write or DescribeConfigs (default: All).");
    private readonly Option<string[]> _allowed = Flags.Texts("--allow-principal", "User:name", "The principal to allow; User:* matches every user.");
    private readonly Option<string[]> _allowedHost = Flags.Texts("--allow-host", "address", "The IP address to allow (default: *).");
    private readonly Option<string[]> _denied = Flags.Texts("--deny-principal", "User:name", "The principal to deny, even if other ACLs allow it.");
    private readonly Option<string[]> _deniedHost = Flags.Texts("--deny-host", "address", "The IP address to deny (default: *).");
    private readonly Option<bool> _producer = Flags.Switch("--producer", "A producer's rights: Write, Describe and Create on --topic, Write and Describe on --transactional-id.");
    private readonly Option<bool> _consumer = Flags.Switch("--consumer", "A consumer's rights: Read and Describe on --topic, Read on --group.");
    private readonly Option<bool> _idempotent = Flags.Switch("--idempotent", "With --producer: IdempotentWrite on the cluster, for brokers older than Kafka 2.8.");

    public IEnumerable<Option> Options => [_topic, _group, _cluster, _transactionalId, _token, _user, _pattern, _operation, .. Grants];

    /// <summary>The flags that are only valid with --add or --remove.</summary>
    public Option[] Grants => [_allowed, _allowedHost, _denied, _deniedHost, _producer, _consumer, _idempotent];

    public AclResource[] ResourcesOf(Invocation run)
    {
        var pattern = Parse(_pattern, run.Get(_pattern) ?? "literal", [AclPatternType.Literal, AclPatternType.Prefixed, AclPatternType.Any, AclPatternType.Match]);
        return
        [
            .. Named(AclResourceType.Topic, _topic), .. Named(AclResourceType.Group, _group),
            // Apache's tool ignores --cluster beside another pattern type. A script that relies on that must not grant more here.
            .. (run.Has(_cluster) && pattern == AclPatternType.Literal) || run.Has(_idempotent) ? (AclResource[])[AclResource.Cluster] : [],
            .. Named(AclResourceType.TransactionalId, _transactionalId), .. Named(AclResourceType.DelegationToken, _token), .. Named(AclResourceType.User, _user),
        ];

        IEnumerable<AclResource> Named(AclResourceType type, Option<string[]> flag) =>
            run.All(flag).Select(name => new AclResource(type, flag == _transactionalId ? name : JavaText.Trim(name), pattern)).Distinct();
    }

    /// <summary>The ACLs to add to or remove from each resource. There are none if the flags name no principal.</summary>
    /// <exception cref="UsageException">The flags are incompatible.</exception>
    public (AclResource Resource, AclBinding[] Acls)[] AclsOf(Invocation run)
    {
        CheckRoles(run);
        (string Principal, string Host, AclPermission Permission)[] grantees =
            [.. GranteesOf(run, _allowed, _allowedHost, AclPermission.Allow), .. GranteesOf(run, _denied, _deniedHost, AclPermission.Deny)];
        (AclResource, AclBinding[])[] acls =
        [
            .. from resource in ResourcesOf(run)
               let operations = OperationsOf(run, resource).Distinct().ToArray()
               where operations.Length > 0
               select (resource, Combine(resource, operations)),
        ];
        return acls.Length > 0 ? acls : throw new UsageException("The resource is missing: give --topic, --group, --transactional-id, --delegation-token, --user-principal or a literal --cluster.");

        AclBinding[] Combine(AclResource resource, AclOperation[] operations) =>
        [
            .. from grantee in grantees
               from operation in operations
               select new AclBinding(resource.Type, resource.Name, grantee.Principal, operation) { PatternType = resource.Pattern, Host = grantee.Host, Permission = grantee.Permission },
        ];
    }

    private void CheckRoles(Invocation run)
    {
        bool produces = run.Has(_producer), consumes = run.Has(_consumer);
        if (produces || consumes)
        {
            run.Refuse(produces ? _producer.Name : _consumer.Name, _operation, _denied, _deniedHost);
        }

        if (consumes && !produces)
        {
            run.Refuse(_consumer.Name, _cluster, _transactionalId);
        }

        Needs(run, _producer, _topic);
        Needs(run, _consumer, _topic);
        Needs(run, _consumer, _group);
        Needs(run, _idempotent, _producer);
    }

    private IEnumerable<AclOperation> OperationsOf(Invocation run, AclResource resource)
    {
        if (!run.Has(_producer) && !run.Has(_consumer))
        {
            return run.All(_operation).DefaultIfEmpty(nameof(AclOperation.All)).Select(name => Parse(_operation, name, resource.Operations, $"for a {JavaConstant.Of(resource.Type)} "));
        }

        return resource.Type switch
        {
            AclResourceType.Topic => [.. With(_consumer, AclOperation.Read), .. With(_producer, AclOperation.Write, AclOperation.Create), AclOperation.Describe],
            AclResourceType.Group => With(_consumer, AclOperation.Read),
            AclResourceType.TransactionalId => With(_producer, AclOperation.Write, AclOperation.Describe),
            AclResourceType.Cluster => With(_idempotent, AclOperation.IdempotentWrite),
            _ => [],
        };

        AclOperation[] With(Option role, params AclOperation[] operations) => run.Has(role) ? operations : [];
    }

    private static IEnumerable<(string, string, AclPermission)> GranteesOf(Invocation run, Option<string[]> principals, Option<string[]> hosts, AclPermission permission)
    {
        // Ignoring the host would make --remove delete every ACL of the resource.
        Needs(run, hosts, principals);
        return from principal in Principals.Of(run, principals)
               from host in run.All(hosts).Select(JavaText.Trim).Distinct().DefaultIfEmpty("*")
               select (principal, host, permission);
    }

    private static void Needs(Invocation run, Option flag, Option other)
    {
        if (run.Has(flag) && !run.Has(other))
        {
            throw new UsageException($"{flag.Name} needs {other.Name}.");
        }
    }

    private static T Parse<T>(Option flag, string text, T[] known, string scope = "")
        where T : struct, Enum
    {
        string name = text.Trim().Replace("_", "", StringComparison.Ordinal);
        int index = Array.FindIndex(known, value => value.ToString().Equals(name, StringComparison.OrdinalIgnoreCase));
        return index >= 0 ? known[index] : throw new UsageException($"{flag.Name} is '{text}'; {scope}it is one of {string.Join(", ", known)}.");
    }
}
