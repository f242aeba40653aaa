using Barnabas.Operations.Usage;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Access;

/// <summary>The API call of the usage page. Stateless.</summary>
internal static class UsageApi
{
    public static async Task<object> ReadAsync(ApiCall call, TimeProvider time) => await ClusterUsage.ReadAsync(call.Admin, time, call.Aborted);
}
