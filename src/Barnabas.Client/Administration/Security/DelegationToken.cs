using System.Collections.Immutable;

namespace Barnabas.Client.Administration.Security;

/// <summary>A short-lived credential with which a client logs in as the token's owner (KIP-48). Times are milliseconds since the epoch. Immutable.</summary>
public sealed class DelegationToken
{
    /// <summary>The user name for SCRAM.</summary>
    public required string TokenId { get; init; }

    /// <summary>The secret. In base64 it is the password for SCRAM.</summary>
    public required ReadOnlyMemory<byte> Hmac { get; init; }

    /// <summary>The principal whose rights the token gives, such as <c>User:alice</c>.</summary>
    public required string Owner { get; init; }

    /// <summary>The principal who asked for the token.</summary>
    public required string Requester { get; init; }

    /// <summary>The principals who may renew and expire the token besides its owner.</summary>
    public ImmutableArray<string> Renewers { get; init; } = [];

    /// <summary>When the token was created.</summary>
    public long IssueTimestamp { get; init; }

    /// <summary>When the token expires unless it is renewed.</summary>
    public long ExpiryTimestamp { get; init; }

    /// <summary>The latest expiry that a renewal can give.</summary>
    public long MaxTimestamp { get; init; }

    /// <summary>Id and owner, without the secret.</summary>
    public override string ToString() => $"{TokenId} of {Owner}";
}
