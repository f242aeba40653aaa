using System.Text.Json;

namespace Barnabas.Cli.Kubernetes;

internal sealed record DeclaredTopic(
    string Name, int? Partitions = null, short? Replicas = null, Dictionary<string, JsonElement>? Config = null);
