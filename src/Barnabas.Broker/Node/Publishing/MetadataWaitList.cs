using Barnabas.Metadata.Images;
using Barnabas.Threading;

namespace Barnabas.Broker.Publishing;

/// <summary>
/// Waits until the broker has applied a change of the metadata. Subscribe it after everything else that applies changes, so that, for example, the partitions
/// of a new topic exist by then. Thread-safe.
/// </summary>
internal sealed class MetadataWaitList(Threads threads, TimeProvider time) : IMetadataPublisher
{
    private readonly Lock _gate = new();
    private readonly List<Wait> _waits = [];
    private volatile MetadataImage _image = MetadataImage.Empty;

    /// <summary>The metadata that the broker has applied.</summary>
    public MetadataImage Image => _image;

    public void OnMetadataChange(MetadataChange change)
    {
        lock (_gate)
        {
            _image = change.Image;
            _waits.RemoveAll(wait => wait.TryEnd(change.Image));
        }
    }

    /// <summary>Waits until the metadata meets the condition. Returns false if it does not within the limit, and throws whatever the condition throws.</summary>
    public async Task<bool> WaitAsync(Func<MetadataImage, bool> condition, TimeSpan limit)
    {
        Wait wait;
        lock (_gate)
        {
            if (condition(_image))
            {
                return true;
            }

            wait = new(condition, new(threads));
            _waits.Add(wait);
        }

        try
        {
            await wait.Over.Task.WaitAsync(limit, time).ConfigureAwait(false);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
        finally
        {
            lock (_gate)
            {
                _waits.Remove(wait);
            }
        }
    }

    private sealed record Wait(Func<MetadataImage, bool> IsOver, Completion Over)
    {
        public bool TryEnd(MetadataImage image)
        {
            try
            {
                if (!IsOver(image))
                {
                    return false;
                }

                Over.Complete();
            }
            catch (Exception failure)
            {
                Over.Fail(failure);
            }

            return true;
        }
    }
}
