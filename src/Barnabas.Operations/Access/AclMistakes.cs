using System.Globalization;
using System.Net;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Tls;
using AddressRange = Barnabas.Metadata.Security.AddressRange;

namespace Barnabas.Operations.Access;

/// <summary>Recognizes ACLs that a broker stores, but that do not apply to what they seem to name. Immutable.</summary>
/// <param name="prefixHint">How the user asks for a prefix in this front end, such as <c>set prefixed: true</c>.</param>
/// <param name="wayOut">What to do if an odd name is meant.</param>
internal sealed class AclMistakes(
    string prefixHint, string wayOut = "If the name is correct, add the ACL with barnabas acls --add --force.")
{
    private const string Wildcard = "*", UserType = "User:";

    /// <summary>What is wrong with the ACL, or null. <paramref name="matchesRanges"/> says whether the cluster applies CIDR ranges.</summary>
    public string? Find(AclBinding acl, bool matchesRanges) => InPrincipal(acl.Principal) ?? InHost(acl.Host, matchesRanges) ?? InResource(acl);

    /// <summary>Reports each mistake once, with the first ACL that has it.</summary>
    public void Report(IEnumerable<AclBinding> acls, bool matchesRanges, Action<AclBinding, string> onMistake)
    {
        HashSet<string> reported = [];
        foreach (AclBinding acl in acls)
        {
            if (Find(acl, matchesRanges) is { } mistake && reported.Add(mistake))
            {
                onMistake(acl, mistake);
            }
        }
    }

    private string? InPrincipal(string principal)
    {
        if (!principal.StartsWith(UserType, StringComparison.Ordinal))
        {
            return $"{principal} is not a user, and Kafka has no groups or roles unless a plugin adds them. Add an ACL for each user. "
                + $"For a user whose name has a colon, write {UserType}{principal}.";
        }

        string name = principal[UserType.Length..];
        string? oddity = DistinguishedName.ErrorOfTyped(name) ?? NameMistakes.FindInPrincipal(principal);
        return name is "" ? "The user's name is missing."
            : name != Wildcard && name.Contains('*') ? $"In the user {name}, * is only a character. Name one user, or use * alone for everybody. {wayOut}"
            : AtEdges("user", name) ?? (oddity is null ? null : $"{oddity} {wayOut}");
    }

    private static string? InHost(string host, bool matchesRanges)
    {
        if (AddressRange.Parse(host) is not null)
        {
            return matchesRanges ? null : "Ranges of hosts need metadata.version 4.4-IV1. Upgrade the cluster's features, or name one IP address.";
        }

        return host == Wildcard || (IPAddress.TryParse(host, out var address) && AddressRange.HostOf(address) == host)
            ? null
            : "The host must be one IP address (IPv6 with all eight groups), a range such as 10.0.0.0/8, or * for any. Brokers do not match names.";
    }

    private string? InResource(AclBinding acl)
    {
        string name = acl.ResourceName;
        bool isPrefix = acl.PatternType == AclPatternType.Prefixed;
        if (name == Wildcard)
        {
            return isPrefix ? "As a prefix, * is only a character. For all names, use * as the whole name." : null;
        }

        if (name.IndexOf('*') is >= 0 and var star)
        {
            return star > 0 && star == name.Length - 1
                ? $"In {name}, * is only a character. For all names that start with {name[..star]}, {prefixHint} and leave the * out."
                : $"In {name}, * is only a character. An ACL matches one name, a prefix, or with * alone all names.";
        }

        return AtEdges("name", name) ?? acl.ResourceType switch
        {
            AclResourceType.Topic when name.EnumerateRunes().FirstOrDefault(static rune => !FitsTopic(rune.Value)) is { Value: > 0 } stray =>
                $"No topic can have '{stray}' in its name. An ACL takes one name or prefix, not a list or a pattern. {wayOut}",
            AclResourceType.User when !name.StartsWith(UserType, StringComparison.Ordinal)
                && !(isPrefix && UserType.StartsWith(name, StringComparison.Ordinal)) =>
                $"The owner of tokens is named with its type. Write {UserType}{name}.",
            _ => null,
        };
    }

    /// <summary>Topic ACLs also guard subjects, which have ':' in a context and '/' in the path of a Protobuf import.</summary>
    private static bool FitsTopic(int character) =>
        character is (>= 'a' and <= 'z') or (>= 'A' and <= 'Z') or (>= '0' and <= '9') or '.' or '_' or '-' or ':' or '/';

    /// <summary>Text that is copied from a web page or a chat often brings such a character along.</summary>
    private string? AtEdges(string part, string name) => name is [var first, ..] && (IsInvisible(first) ? first : name[^1]) is var c && IsInvisible(c)
        ? $"The {part} begins or ends with the invisible character U+{(int)c:X4}, which brokers take as part of it. Type it again. {wayOut}"
        : null;

    private static bool IsInvisible(char character) =>
        char.IsWhiteSpace(character) || char.GetUnicodeCategory(character) is UnicodeCategory.Control or UnicodeCategory.Format;
}
