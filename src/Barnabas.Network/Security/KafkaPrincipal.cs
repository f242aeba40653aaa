namespace Barnabas.Network.Security;

/// <summary>Who is at the other end of a connection, as ACLs and quotas name them: <c>User:alice</c>.</summary>
internal sealed record KafkaPrincipal(string Type, string Name)
{
    public const string UserType = "User";

    /// <summary>Everybody who has shown neither a certificate nor a SASL credential.</summary>
    public static KafkaPrincipal Anonymous { get; } = User("ANONYMOUS");

    /// <summary>Whether the client logged in with a delegation token that this principal owns.</summary>
    public bool IsByToken { get; init; }

    public static KafkaPrincipal User(string name) => new(UserType, name);

    public override string ToString() => $"{Type}:{Name}";
}
