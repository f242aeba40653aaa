namespace Barnabas.Network.Security;

/// <summary>The identity of a connection's peer, as ACLs and quotas name it: <c>User:alice</c>.</summary>
internal sealed record KafkaPrincipal(string Type, string Name)
{
    public const string UserType = "User";

    /// <summary>Any peer that has presented neither a certificate nor a SASL credential.</summary>
    public static KafkaPrincipal Anonymous { get; } = User("ANONYMOUS");

    /// <summary>Whether the client logged in with a delegation token that this principal owns.</summary>
    public bool IsByToken { get; init; }

    public static KafkaPrincipal User(string name) => new(UserType, name);

    public override string ToString() => $"{Type}:{Name}";
}
