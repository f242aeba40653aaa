using Barnabas.Client.Administration.Groups;
using Barnabas.Operations.Topics;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Topics;

/// <summary>Tells the dialogs that delete records whether a backup could bring those back. Stateless.</summary>
internal static class TopicBackup
{
    public static async Task<object> DescribeAsync(ApiCall call, TimeProvider time)
    {
        bool savesPoint = await RestorePoints.CanSaveAsync(call.Admin, call["topic"], LogBoundsLookup.ShortTimeout, time, call.Aborted);
        return new Fields
        {
            ["savesPoint"] = savesPoint,

            // A broker of 0.7.0 saves no point on demand, but its backup may have the topic.
            ["clusterHasBackup"] = savesPoint || (await call.StatusAsync()).HasBackup,
        };
    }
}
