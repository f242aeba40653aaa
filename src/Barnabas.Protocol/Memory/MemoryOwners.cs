using System.Net;

namespace Barnabas.Memory;

/// <summary>Names the owners of the shares of a <see cref="MemoryBudget"/>.</summary>
internal static class MemoryOwners
{
    /// <summary>The node itself, for work and caches that belong to no single client.</summary>
    public const string Node = "node";

    /// <summary>The other brokers, which may have the same user or address as clients.</summary>
    public const string Followers = "followers";

    private const string TopicPrefix = "topic ";

    public static string OfTopic(string topic) => TopicPrefix + topic;

    /// <summary>Null if the owner is not a topic.</summary>
    public static string? TopicOf(string owner) =>
        owner.StartsWith(TopicPrefix, StringComparison.Ordinal) ? owner[TopicPrefix.Length..] : null;

    /// <summary>The principal, such as <c>User:alice</c>, or the address of a client that has not logged in.</summary>
    public static string Of(string? principal, IPAddress? address)
    {
        if (principal is not (null or "User:ANONYMOUS"))
        {
            return principal;
        }

        address ??= IPAddress.Loopback;
        return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
    }
}
