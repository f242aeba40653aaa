using System.Runtime.CompilerServices;
using Barnabas.Schemas.Registry;

namespace Barnabas.Schemas.Rest;

/// <summary>
/// Remembers where pages of subjects have ended, so that the next page need not count from the first subject again. A mark holds
/// for one catalog, one list and one caller's rights, so it never changes a response. Thread-safe.
/// </summary>
internal sealed class PageMarks
{
    /// <summary>About the number of callers that can page through one catalog at a time.</summary>
    private const int MaxMarks = 64;

    private readonly ConditionalWeakTable<Catalog, OrderedDictionary<Page, Mark>> _marks = [];

    /// <summary>Returns the mark from which a page can be counted, and forgets it.</summary>
    public Mark? Take(Catalog catalog, Page page)
    {
        var marks = _marks.GetOrCreateValue(catalog);
        lock (marks)
        {
            return marks.Remove(page, out Mark mark) ? mark : null;
        }
    }

    public void Add(Catalog catalog, Page page, Mark mark)
    {
        var marks = _marks.GetOrCreateValue(catalog);
        lock (marks)
        {
            marks[page] = mark;
            if (marks.Count > MaxMarks)
            {
                marks.RemoveAt(0);
            }
        }
    }

    /// <summary>A page, by its caller's <see cref="IRegistryAccess.Rights"/>, its <see cref="RequestTarget.Listing"/> and its offset.</summary>
    internal readonly record struct Page(object Rights, string Listing, long Offset);

    /// <summary>A subject, and the position of its first item in the list.</summary>
    internal readonly record struct Mark(SubjectName Subject, long Position);
}
