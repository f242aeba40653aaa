namespace Barnabas.Cli.Kubernetes;

/// <summary>The client quotas of a user, a client id, both, or an address.</summary>
internal sealed record DeclaredQuota(Dictionary<string, double> Config, string? User = null, string? ClientId = null, string? Ip = null);
