using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tree;

/// <summary>The sender of a request, and its permissions under ACLs. Immutable.</summary>
internal sealed record Caller(long SessionId, IReadOnlyList<Identity> Identities)
{
    /// <summary>Roughly what an entry of an ACL takes besides its id, in bytes.</summary>
    private const int EntryBytes = 20;

    /// <summary>The identity that bypasses ACLs.</summary>
    public static Identity Super { get; } = new("super", "");

    public static Caller Nobody { get; } = new(0, []);

    public bool May(Permissions anyOf, IReadOnlyList<Acl> acls) =>
        acls == Acl.Open || Identities.Contains(Super) || acls.Any(acl => (acl.Permissions & anyOf) != 0 && Is(acl.Identity));

    /// <summary>Returns the list to store, with the caller's identities in place of the scheme <c>auth</c>; null if it is invalid.</summary>
    /// <param name="acls">The list in the request.</param>
    /// <param name="budget">The bytes that these identities may still use, so that a small request cannot make a huge znode.</param>
    public IReadOnlyList<Acl>? Resolve(IReadOnlyList<Acl> acls, ref int budget)
    {
        if (acls == Acl.Open)
        {
            return acls;
        }

        List<Acl> resolved = [];
        foreach (Acl acl in acls.Distinct())
        {
            Identity[] named = acl.Identity.Scheme == Identity.Creator.Scheme ? [.. Identities.Where(own => own.Scheme is "digest" or "sasl" or "x509")]
                : IsValid(acl.Identity) ? [acl.Identity]
                : [];
            budget -= named.Where(identity => identity != acl.Identity).Sum(identity => EntryBytes + identity.Id.Length);
            if (named.Length == 0 || budget < 0)
            {
                return null;
            }

            resolved.AddRange(named.Select(identity => acl with { Identity = identity }));
        }

        return resolved.Count > 0 ? resolved : null;
    }

    private bool Is(Identity named) => named.Scheme == "ip"
        ? NetworkOf(named.Id) is { } network && Identities.Any(own => own.Scheme == "ip" && IPAddress.TryParse(own.Id, out IPAddress? address) && network.Contains(address))
        : named == Identity.Anyone || Identities.Contains(named);

    private static bool IsValid(Identity named) => named.Scheme switch
    {
        "digest" => named.Id.TrimEnd(':').AsSpan().Count(':') == 1,
        "ip" => NetworkOf(named.Id) is not null,
        "sasl" => named.Id.Length > 0,
        "x509" => named.Id.Contains('='),
        _ => named == Identity.Anyone,
    };

    /// <summary>Reads <c>address</c> or <c>address/bits</c>.</summary>
    private static IPNetwork? NetworkOf(string text)
    {
        string[] parts = text.Split('/', 2);
        // .NET also accepts short forms such as 10.1, and scopes, whose meaning depends on the machine.
        if (text.Contains('%') || !IPAddress.TryParse(parts[0], out IPAddress? address) || (address.AddressFamily == AddressFamily.InterNetwork && address.ToString() != parts[0]))
        {
            return null;
        }

        int all = 8 * address.GetAddressBytes().Length;
        return parts.Length == 1 ? new(address, all) : byte.TryParse(parts[1], CultureInfo.InvariantCulture, out byte bits) && bits <= all ? new IPNetwork(address, bits) : null;
    }
}
