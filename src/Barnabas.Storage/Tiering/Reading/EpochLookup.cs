using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>
/// A segment's own epochs cannot answer this, because they begin at the log start of the replica that uploaded it.
/// </summary>
internal static class EpochLookup
{
    /// <summary>Returns the epoch in which an offset was written, or -1 if it lies below the history.</summary>
    public static int EpochOf(this EpochHistory history, long offset)
    {
        int low = 0;
        int high = history.Epochs.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (history.Epochs[middle].StartOffset <= offset)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low == 0 ? -1 : history.Epochs[low - 1].Epoch;
    }
}
