using Barnabas.Client.Consuming;
using Barnabas.Testing;

namespace Shop;

public sealed record Ours(IsolationLevel Isolation, AdminClient Admin, KafkaCluster Cluster);
