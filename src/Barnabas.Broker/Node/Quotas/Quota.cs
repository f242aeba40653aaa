namespace Barnabas.Broker.Quotas;

/// <summary>The limit that applies to a client, and the clients that share it.</summary>
/// <param name="Limit">In the unit of its key.</param>
/// <param name="User">Null if all users share the limit.</param>
/// <param name="ClientId">Null if all client ids share the limit.</param>
internal readonly record struct Quota(double Limit, string? User, string? ClientId);
