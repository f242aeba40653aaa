using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Fetching;

public sealed partial class FetchHandler
{
    /// <summary>Creates a handler that does not throttle followers or name other leaders.</summary>
    public FetchHandler(FetchReader reader, FetchSessionCache sessions, FetchDownConverter downConverter, int fetchMaxBytes, TimeProvider time)
        : this(reader, sessions, downConverter, new(static _ => null), new(new(samples: 11, sampleMs: 1000), time), new(static () => MetadataImage.Empty), fetchMaxBytes, time)
    {
    }
}
