using Barnabas.Broker.Metadata;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Disk;
using Barnabas.Threading;

namespace Barnabas.Broker.ZooKeeperMode.Membership;

/// <summary>
/// Publishes the changes from one image to the next to the parts of a broker, on a thread that may wait for a disk. Subscribers see a position that rises with
/// each image, even when its source changes from a zxid to an offset. One call at a time; <see cref="Image"/> is thread-safe.
/// </summary>
internal sealed class ImageFeed(Threads threads, TimeProvider time)
{
    private readonly DiskThreads _thread = new(threads, "metadata", static () => 1);
    private readonly List<IMetadataPublisher> _publishers = [];
    private volatile MetadataImage _image = MetadataImage.Empty;

    /// <summary>Odd during a step.</summary>
    private long _progress;

    /// <summary>Identifies the step that is running, or is null. Thread-safe.</summary>
    public long? CurrentStep => Volatile.Read(ref _progress) is var progress && long.IsOddInteger(progress) ? progress : null;

    public MetadataImage Image => _image;

    public void Subscribe(IMetadataPublisher publisher) => _publishers.Add(publisher);

    public Task PublishAsync(MetadataImage image, long position) => RunAsync(() => Publish(ImageDifference.Between(
        _image, image with { Provenance = new(Math.Max(position, _image.Provenance.LastOffset + 1), 0, time.GetUtcNow().ToUnixTimeMilliseconds()) })));

    /// <inheritdoc cref="MetadataFollower.PublishAgain"/>
    public Task PublishAgainAsync(IReadOnlyCollection<(Guid TopicId, int Partition)> partitions) => RunAsync(() => Publish(WholeImage.Repeat(_image, partitions)));

    public Task RunAsync(Action work) => _thread.Run(() =>
    {
        Interlocked.Increment(ref _progress);
        try
        {
            work();
            return true;
        }
        finally
        {
            Interlocked.Increment(ref _progress);
        }
    });

    private void Publish(MetadataChange change)
    {
        _image = change.Image;
        _publishers.ForEach(publisher => publisher.OnMetadataChange(change));
    }
}
