using System.Collections.Immutable;

namespace Barnabas.Client.Administration.Security;

/// <summary>Options for creating a delegation token. Principals have the form <c>User:alice</c>. Immutable.</summary>
public sealed record CreateDelegationTokenOptions : CallOptions
{
    /// <summary>The token's owner, or null for the caller. Another owner needs <see cref="AclOperation.CreateTokens"/> on that user (KIP-373).</summary>
    public string? Owner { get; init; }

    /// <summary>The principals who may renew and expire the token besides its owner.</summary>
    public ImmutableArray<string> Renewers { get; init; } = [];

    /// <summary>How long renewals can keep the token alive, or null for the brokers' <c>delegation.token.max.lifetime.ms</c>.</summary>
    public TimeSpan? MaxLifetime { get; init; }
}
