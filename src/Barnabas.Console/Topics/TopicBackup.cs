using System.Net;
using Barnabas.Client.Administration.Groups;
using Barnabas.Operations.Topics;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Topics;

/// <summary>Tells the console whether a backup could bring deleted records back. Stateless.</summary>
internal static class TopicBackup
{
    public static async Task<object> DescribeAsync(ApiCall call, TimeProvider time)
    {
        bool savesPoint = await RestorePoints.CanSaveAsync(call.Admin, call["topic"], LogBoundsLookup.ShortTimeout, time, call.Aborted) == true;
        return new Fields
        {
            ["savesPoint"] = savesPoint,

            // An excluded topic gets no new point, but earlier points may have it.
            ["clusterHasBackup"] = savesPoint || (await call.StatusAsync()).HasBackup,
        };
    }

    /// <summary>Says the same whether the topic was deleted or is hidden from the user.</summary>
    public static async Task<Refusal> MissingAsync(ApiCall call)
    {
        string advice = (await call.StatusAsync()).HasBackup ? " If the topic was deleted by mistake, barnabas undo can bring it back from the backup." : "";
        return new Refusal($"There is no topic {call["topic"]} that you may see.{advice}", HttpStatusCode.NotFound);
    }
}
