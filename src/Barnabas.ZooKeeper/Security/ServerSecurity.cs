using System.Security.Cryptography;
using System.Text;
using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Security;

/// <summary>How a server authenticates its clients. Immutable.</summary>
internal sealed record ServerSecurity
{
    /// <summary>The users of SASL DIGEST-MD5, from the <c>Server</c> section of the JAAS file.</summary>
    public IReadOnlyDictionary<string, string> Passwords { get; init; } = new Dictionary<string, string>();

    /// <summary>The identities that bypass ACLs. <c>skipACL</c> puts <see cref="Identity.Anyone"/> here.</summary>
    public IReadOnlyList<Identity> SuperUsers { get; init; } = [];

    /// <summary>A client needs an identity in one of these schemes before its first request, unless the list is empty.</summary>
    public IReadOnlyList<string> RequiredSchemes { get; init; } = [];

    /// <summary>The identity that <c>user:password</c> proves.</summary>
    public static Identity DigestOf(byte[] credential) =>
        new("digest", $"{Encoding.UTF8.GetString(credential).Split(':')[0]}:{Convert.ToBase64String(SHA1.HashData(credential))}");

    public Caller Grant(Caller caller, Identity proved) => caller with
    {
        Identities = [.. caller.Identities.Union(SuperUsers.Contains(proved) || SuperUsers.Contains(Identity.Anyone) ? [proved, Caller.Super] : [proved])],
    };

    public bool Admits(Caller caller) => RequiredSchemes.Count == 0 || caller.Identities.Any(own => RequiredSchemes.Contains(own.Scheme));
}
