using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;

namespace Barnabas.Broker.Auditing;

/// <summary>Who has asked for a change, and how. Immutable.</summary>
/// <param name="Service">A listener's name, the console, the registry or the node itself.</param>
/// <param name="Principal">Null for the node itself.</param>
/// <param name="Host">The client's address.</param>
internal sealed record ChangeAuthor(string Service, string? Principal, string Host)
{
    public static ChangeAuthor ThisNode { get; } = new("node", null, "127.0.0.1") { Operation = nameof(AclOperation.Create) };

    /// <summary>As ACLs name it.</summary>
    public string Operation { get; init; } = nameof(AclOperation.Alter);

    /// <summary>Null unless the change came as a request of Kafka's protocol.</summary>
    public string? Request { get; init; }

    public string? ClientId { get; init; }

    public bool IsForwarded { get; init; }

    /// <summary>The API is what the request has caused, which for a topic's first use is not its own.</summary>
    public static ChangeAuthor Of(RequestContext context, ApiKey api) =>
        new(context.Connection.ListenerName, context.Connection.PrincipalText, context.Connection.Host)
        {
            Operation = api switch
            {
                ApiKey.CreateTopics => nameof(AclOperation.Create),
                ApiKey.DeleteTopics or ApiKey.DeleteRecords or ApiKey.DeleteGroups or ApiKey.OffsetDelete or ApiKey.DeleteShareGroupOffsets =>
                    nameof(AclOperation.Delete),
                ApiKey.AlterConfigs or ApiKey.IncrementalAlterConfigs or ApiKey.AlterClientQuotas => nameof(AclOperation.AlterConfigs),
                _ => nameof(AclOperation.Alter),
            },
            Request = Enum.GetName(context.ApiKey),
            ClientId = context.ClientId,
            IsForwarded = context.IsForwarded,
        };
}
