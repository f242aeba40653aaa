using Barnabas.Differential.Tests.Wire;

namespace Barnabas.Differential.Tests.Access;

/// <summary>One cell of the access matrix on one broker: a user asks, in a version, about resources that exist or do not.</summary>
internal sealed record Cell(SecuredNode Node, Account Account, Peer Peer, short Version, bool Exists)
{
    public static Guid MissingId { get; } = new("0badf00d-0000-4000-8000-000000000001");

    public string Topic => Exists ? Known.Topic : "missing-topic";

    public Guid TopicId => Exists ? Node.Admin.IdOf(Known.Topic) : MissingId;

    /// <summary>A classic group with an offset of the topic.</summary>
    public string Group => Exists ? Known.Group : "missing-group";

    /// <summary>A consumer group with a member that has the topic.</summary>
    public string Consumers => Exists ? Known.Consumers : "missing-consumers";

    /// <summary>A transactional id whose open transaction has the topic.</summary>
    public string Transaction => Exists ? Known.Transaction : "missing-transaction";

    public ReadOnlyMemory<byte> Hmac => Exists ? Node.Hmac : new byte[64];
}
