using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Comparing;

/// <summary>The ranges of versions that a listener offers.</summary>
internal sealed class Offers(IEnumerable<KeyValuePair<ApiKey, (short Lowest, short Highest)>> ranges) : Dictionary<ApiKey, (short Lowest, short Highest)>(ranges)
{
    private const string Head = "1. Offers.";

    public static async Task<Offers> AskAsync(Peer peer)
    {
        var answer = await peer.PrepareAsync(new ApiVersionsRequest { ClientSoftwareName = "interop", ClientSoftwareVersion = "1" }, 3);
        return new(answer.ApiKeys.ToDictionary(static api => (ApiKey)api.ApiKey, static api => (api.MinVersion, api.MaxVersion)));
    }

    public static Offers Parse(IEnumerable<KeyValuePair<string, string>> lines) => new(
        from line in lines
        let ends = Array.ConvertAll(line.Value.Split('-'), short.Parse)
        select KeyValuePair.Create(Enum.Parse<ApiKey>(line.Key[Head.Length..]), (ends[0], ends[1])));

    public KeyValuePair<string, string>[] ToLines() =>
        [.. this.OrderBy(static api => api.Key).Select(static api => KeyValuePair.Create($"{Head}{api.Key}", $"{api.Value.Lowest}-{api.Value.Highest}"))];
}
