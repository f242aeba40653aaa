namespace Barnabas.Network.Frames;

public sealed partial class FrameReader
{
    /// <summary>Whether some bytes of the next frame have been received.</summary>
    public bool HasPartialFrame => _start != _end;
}
