using System.Text;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;

namespace Barnabas.Broker.Tests.Documentation;

/// <summary>Generates the API tables in <c>docs/reference/apis.md</c> from a broker's handler tables. Stateless.</summary>
internal static class ApiMarkdown
{
    public static string Render(HandlerTable broker, HandlerTable controller)
    {
        StringBuilder page = new();
        page.Append($"{ApiTable.All.Count(api => (broker.Find(api.Key) ?? controller.Find(api.Key)) is not null)} of the {ApiTable.All.Count} APIs that Apache Kafka 3.9 and 4.4 have are served in KRaft mode. ");
        page.Append("An API that is not served is absent from ApiVersions. *Kafka* are the versions that 3.9 and 4.4 list together.\n\n");
        page.Append("| key | API | Kafka | here | controller listener |\n|---:|---|---|---|---|\n");
        foreach (ApiFacts api in ApiTable.All.OrderBy(static api => api.Key))
        {
            IApiHandler? ofBroker = broker.Find(api.Key);
            IApiHandler? ofController = controller.Find(api.Key);
            string here = (ofBroker ?? ofController) is { } handler ? $"{handler.LowestVersion}–{handler.HighestVersion}" : IsOfZooKeeperMode(api.Key) ? "in ZooKeeper mode" : "";
            string listener = ofController is null ? "" : ofBroker is null ? "only" : "yes";
            page.Append($"| {(short)api.Key} | {api.Key} | {api.LowestVersion}–{api.HighestVersion} | {here} | {listener} |\n");
        }

        return page.ToString();
    }

    private static bool IsOfZooKeeperMode(ApiKey api) => api is ApiKey.LeaderAndIsr or ApiKey.StopReplica or ApiKey.UpdateMetadata or ApiKey.ControlledShutdown;
}
