using Barnabas.Operations.Decoding;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Follows the end of a topic. Each page has the newest records since the previous one, and older ones that do not fit are skipped. Owned by one request.
/// </summary>
internal sealed class LiveTail(ReadBudget budget)
{
    /// <summary>How long a tail relies on what the registry has said, including its failures and the user's rights.</summary>
    private static readonly TimeSpan SchemaLifetime = TimeSpan.FromSeconds(15);

    private RecordQuery? _query;
    private TopicSchemas? _schemas;
    private TimeSpan _schemasExpire;

    public async Task<object> NextAsync(ApiCall call)
    {
        _query ??= await call.ReadAsync<RecordQuery>() with { From = RecordQuery.Origin.Newest, Rest = null, Until = null };
        if (_schemas is null || budget.Now > _schemasExpire)
        {
            _schemas?.Release();
            (_schemas, _schemasExpire) = (RecordApi.SchemasOf(call), budget.Now + SchemaLifetime);
        }

        var page = await RecordApi.ReadPageAsync(call, _query, _schemas, budget, isTail: true);

        // A partition whose leader is unavailable keeps its position, unless the topic is a new one.
        var kept = (_query.TopicId ?? page.TopicId) == page.TopicId ? _query.After : null;
        _query = _query with { After = page.Ends.UnionBy(kept ?? [], static end => end.Key).ToDictionary(), TopicId = page.TopicId };
        return page;
    }
}
