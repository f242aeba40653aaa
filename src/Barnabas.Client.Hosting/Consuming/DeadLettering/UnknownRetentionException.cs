using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>
/// Failure topics were not created, because neither the service nor the controller can give them their source's retention.
/// It has the code with which the source's settings were refused, so a service waits as for any missing ACL or topic.
/// </summary>
internal sealed class UnknownRetentionException(string source, string[] topics, KafkaException refusal) : KafkaException(
    refusal.Code,
    $"The service cannot learn the retention of {source}, and the cluster does not copy it, so failed records could expire "
    + $"too early. {RemedyFor(source, refusal)}, set {nameof(ConsumerServiceOptions.DeadLetterRetention)} in the service's "
    + $"options, or create these topics: {string.Join(", ", topics)}.",
    refusal)
{
    private static string RemedyFor(string source, KafkaException refusal) =>
        refusal.Code == ErrorCode.UnknownTopicOrPartition ? $"Create {source}" : $"Grant the service DescribeConfigs on {source}";
}
