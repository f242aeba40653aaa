using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Surveys;

/// <summary>Finds a user's rights, so that pages neither send nor offer what brokers would refuse. Stateless.</summary>
internal sealed class RightsLookup(BrokerCalls calls, bool lacksAuthorizer)
{
    private const short FirstMetadataWithOperations = 8;

    /// <summary>Brokers log this request as a denial if the user lacks Describe on the cluster.</summary>
    public Task<Rights> OnClusterAsync() => lacksAuthorizer
        ? Task.FromResult(default(Rights))
        : calls.Refusals.CallAsync("cluster", AskClusterAsync, static rights => !rights.Allow(AclOperation.Describe));

    /// <summary>For topics that the user may describe, about which brokers log nothing. Leaves out unknown rights.</summary>
    public async Task<Dictionary<string, Rights>> OnTopicsAsync(IEnumerable<string> topics)
    {
        Dictionary<string, Rights> found = [];
        foreach (string[] chunk in lacksAuthorizer ? [] : topics.Chunk(BrokerCalls.ItemsPerRequest))
        {
            int broker = await calls.NearestAsync();
            if (await calls.VersionAsync(broker, ApiKey.Metadata) < FirstMetadataWithOperations)
            {
                break;
            }

            MetadataRequest request = TopicMetadata.RequestFor(chunk, FirstMetadataWithOperations);
            request.IncludeTopicAuthorizedOperations = true;
            (await calls.SendAsync(broker, request)).Topics.ForEach(topic => found[topic.Name!] = Rights.Of(topic));
        }

        return found;
    }

    private async Task<Rights> AskClusterAsync()
    {
        try
        {
            var request = new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true };
            var response = await calls.SendAsync(await calls.NearestAsync(), request);
            return response.ErrorCode == ErrorCode.None ? Rights.Of(response) : default;
        }
        catch (KafkaException)
        {
            // Kafka before 2.8 lacks this API. Any other failure shows in the requests that the page itself needs.
            return default;
        }
    }
}
