namespace Barnabas.Network.Tls;

/// <summary>
/// Cuts received bytes into portions that end with the header of a TLS record. The buffer of an SslStream is a little too small for two full records, so if it
/// were filled, the stream would move nearly a whole record to the front after each one that it decrypts. Owned by one reader.
/// </summary>
internal struct RecordPortions
{
    private const int HeaderSize = 5;

    /// <summary>Smaller records stay together, which saves calls.</summary>
    private const int SmallestPortion = 4096;

    private int _bodyLeft;
    private int _headerSeen;

    /// <summary>The last two bytes of a header are the length of the body.</summary>
    private ushort _lastTwo;

    /// <summary>Returns how many of the next bytes to pass on: at least one, if there are any.</summary>
    public int Take(ReadOnlySpan<byte> bytes)
    {
        int taken = 0;
        while (taken < Math.Min(bytes.Length, SmallestPortion))
        {
            int body = Math.Min(_bodyLeft, bytes.Length - taken);
            _bodyLeft -= body;
            taken += body;
            for (; _headerSeen < HeaderSize && taken < bytes.Length; _headerSeen++)
            {
                _lastTwo = (ushort)((_lastTwo << 8) | bytes[taken++]);
            }

            if (_headerSeen == HeaderSize)
            {
                (_bodyLeft, _headerSeen) = (_lastTwo, 0);
            }
        }

        return taken;
    }
}
