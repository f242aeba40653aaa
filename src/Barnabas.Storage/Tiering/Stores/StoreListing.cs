using System.Runtime.CompilerServices;

namespace Barnabas.Storage.Tiering.Stores;

internal static class StoreListing
{
    /// <summary>Returns the objects of all pages, in no particular order.</summary>
    public static async IAsyncEnumerable<ListedObject> ListAllAsync(
        this IObjectStore store, string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string? continuation = null;
        do
        {
            ObjectPage page = await store.ListAsync(prefix, continuation, cancellation).ConfigureAwait(false);
            foreach (ListedObject listed in page.Objects)
            {
                yield return listed;
            }

            continuation = page.Continuation;
        }
        while (continuation is not null);
    }
}
