using System.Net;
using System.Runtime.InteropServices;

namespace Barnabas.Network.Serving;

/// <summary>
/// Throttles new connections to their <see cref="ConnectionRateLimits"/>. Each connection costs the inverse of a rate in time, and each account is the moment
/// when its connections so far are paid for. An account may be one window ahead of the clock. Thread-safe: one short lock.
/// </summary>
internal sealed class ConnectionRates(Func<ConnectionRateLimits> limits, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly long _began = time.GetTimestamp();
    private readonly Dictionary<string, TimeSpan> _ofListeners = [];
    private readonly Dictionary<IPAddress, TimeSpan> _ofAddresses = [];
    private TimeSpan _ofServer;

    private TimeSpan Now => time.GetElapsedTime(_began);

    /// <summary>Counts a connection, and returns how long its listener must wait before it accepts the next one.</summary>
    public TimeSpan Accepted(string listener)
    {
        ConnectionRateLimits limit = limits();
        lock (_gate)
        {
            ref TimeSpan account = ref CollectionsMarshal.GetValueRefOrAddDefault(_ofListeners, listener, out _);
            TimeSpan ahead = Charge(ref account, limit.OfListeners.GetValueOrDefault(listener, ConnectionRateLimits.Unlimited));
            TimeSpan serverAhead = listener == limit.ExemptListener ? TimeSpan.Zero : Charge(ref _ofServer, limit.OfServer);
            return TimeSpan.FromTicks(Math.Max(0, Math.Max(ahead.Ticks, serverAhead.Ticks) - limit.Window.Ticks));
        }
    }

    /// <summary>Counts a connection of an address. Returns false, without counting it, if the address is over its quota.</summary>
    public bool TryAdmit(IPAddress address)
    {
        ConnectionRateLimits limit = limits();
        if (limit.OfAddress(address) is not { } rate)
        {
            return true;
        }

        lock (_gate)
        {
            TimeSpan account = _ofAddresses.GetValueOrDefault(address);
            if (rate <= 0 || Charge(ref account, rate) > limit.Window)
            {
                return false;
            }

            _ofAddresses[address] = account;
            return true;
        }
    }

    /// <summary>Forgets the addresses whose accounts are no longer ahead of the clock.</summary>
    public void Trim()
    {
        lock (_gate)
        {
            TimeSpan now = Now;
            foreach ((IPAddress address, _) in _ofAddresses.Where(account => account.Value <= now))
            {
                _ofAddresses.Remove(address);
            }
        }
    }

    /// <summary>
    /// Charges one connection, and returns how far the account is then ahead of the clock. As in Kafka, no rate delays a connection for more than a second.
    /// </summary>
    private TimeSpan Charge(ref TimeSpan account, double rate)
    {
        TimeSpan now = Now;
        account = (account > now ? account : now) + TimeSpan.FromSeconds(1 / Math.Max(rate, 1));
        return account - now;
    }
}
