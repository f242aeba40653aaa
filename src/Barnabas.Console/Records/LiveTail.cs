using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Follows the end of a topic. Each page has the newest records since the previous one, and older ones that do not fit are skipped. Owned by one request.
/// </summary>
internal sealed class LiveTail(ReadBudget budget)
{
    private RecordQuery? _query;

    public async Task<object> NextAsync(ApiCall call)
    {
        _query ??= await call.ReadAsync<RecordQuery>() with { From = RecordQuery.Origin.Newest, Rest = null };
        var page = await RecordApi.ReadPageAsync(call, _query, budget, isTail: true);
        // A partition whose leader is unavailable keeps its position.
        _query = _query with { After = page.Ends.UnionBy(_query.After ?? [], static end => end.Key).ToDictionary() };
        return page;
    }
}
