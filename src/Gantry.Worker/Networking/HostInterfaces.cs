using System.Net.NetworkInformation;

namespace Gantry.Worker.Networking;

/// <summary>
/// Lists the network interfaces of this machine, with retries. The runtime reads them one by one, and an interface that
/// disappears meanwhile fails the whole list (an <see cref="ArgumentException"/>, 11 times in 4,762 reads beside a loop
/// that makes and removes interfaces).
/// </summary>
internal static class HostInterfaces
{
    private const int MaxAttempts = 10;

    /// <exception cref="NetworkingException">All attempts failed.</exception>
    public static IReadOnlyList<T> Select<T>(Func<NetworkInterface, T> selector)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return [.. NetworkInterface.GetAllNetworkInterfaces().Select(selector)];
            }
            catch (Exception ex) when (ex is ArgumentException or NetworkInformationException or IOException)
            {
                if (attempt == MaxAttempts)
                    throw new NetworkingException(
                        $"Cannot read the network interfaces of this machine: {ex.Message}",
                        ex
                    );
            }
        }
    }
}
