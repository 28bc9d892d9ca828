using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;

namespace Gantry.Benchmarks.Clusters;

/// <summary>
/// Polls a service, for example to see whether a route reaches its second replica. Runs on a thread that enters the
/// network namespace of a container or machine.
/// </summary>
internal sealed class EndpointWatch : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _endedCts = new();
    private readonly Thread _thread;
    private readonly string _network;
    private readonly Func<bool> _leadsToSecond;
    private readonly TimeProvider _time;
    private long _first;
    private long _last;
    private int _without;

    /// <param name="network">The namespace, e.g. <c>/proc/1/ns/net</c>.</param>
    public EndpointWatch(string network, Func<bool> leadsToSecond, TimeProvider time)
    {
        (_network, _leadsToSecond, _time) = (network, leadsToSecond, time);
        _thread = new Thread(Watch) { IsBackground = true };
        _thread.Start();
    }

    /// <summary>
    /// Timestamp of the first answer since <see cref="Begin"/> that led to the second replica; 0: none yet.
    /// </summary>
    public long First => Volatile.Read(ref _first);

    /// <summary>Timestamp of the last one; 0: none yet.</summary>
    public long Last => Volatile.Read(ref _last);

    /// <summary>
    /// The number of consecutive responses that did not reach the second replica. Connections are balanced round-robin,
    /// so a few are conclusive.
    /// </summary>
    public int Without => Volatile.Read(ref _without);

    public void Begin()
    {
        Volatile.Write(ref _first, 0);
        Volatile.Write(ref _last, 0);
        Volatile.Write(ref _without, 0);
    }

    public void Dispose()
    {
        _endedCts.Cancel();
        _thread.Join();
        _endedCts.Dispose();
    }

    /// <returns>Resolves a name as a container would, and returns the addresses in response order.</returns>
    public static IReadOnlyList<IPAddress> GetAddresses(string name)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)
        {
            ReceiveTimeout = 1000,
        };
        socket.Connect(new IPEndPoint(IPAddress.Parse("127.0.0.11"), 53));

        // Recursion desired, one question: type A, class IN.
        byte[] question =
        [
            0,
            7,
            1,
            0,
            0,
            1,
            0,
            0,
            0,
            0,
            0,
            0,
            .. name.Split('.').SelectMany(label => Encoding.ASCII.GetBytes(label).Prepend((byte)label.Length)),
            0,
            0,
            1,
            0,
            1,
        ];
        socket.Send(question);
        var answer = new byte[512];
        var length = socket.Receive(answer);

        // Each record ends with type A, class IN, four bytes of time to live, and the address behind its length.
        var addresses = new List<IPAddress>();
        for (var index = question.Length; index + 14 <= length && addresses.Count < answer[7]; index++)
        {
            if (answer[index..(index + 4)] is [0, 1, 0, 1] && answer[(index + 8)..(index + 10)] is [0, 4])
                addresses.Add(new IPAddress(answer[(index + 10)..(index + 14)]));
        }

        return addresses;
    }

    /// <returns>The body of <c>/hostname</c>, over a connection of its own.</returns>
    public static string AskHostname(IPEndPoint endpoint, string host)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            ReceiveTimeout = 1000,
        };
        socket.Connect(endpoint);
        socket.Send(Encoding.ASCII.GetBytes($"GET /hostname HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n"));
        using var reader = new StreamReader(new NetworkStream(socket), Encoding.ASCII);
        var answer = reader.ReadToEnd();
        return answer.StartsWith("HTTP/1.1 200", StringComparison.Ordinal)
            ? answer[(answer.IndexOf("\r\n\r\n", StringComparison.Ordinal) + 4)..].Trim()
            : "";
    }

    private void Watch()
    {
        using (var network = File.OpenHandle(_network, share: FileShare.ReadWrite))
        {
            if (EnterNamespace((int)network.DangerousGetHandle(), type: 0) != 0)
                throw new InvalidOperationException($"{_network} cannot be entered.");
        }

        do
        {
            try
            {
                if (_leadsToSecond())
                    See(_time.GetTimestamp());
                else
                    Interlocked.Increment(ref _without);
            }
            catch (Exception ex) when (ex is SocketException or IOException)
            {
                // Both errors are inconclusive.
            }
        } while (!_endedCts.Token.WaitHandle.WaitOne(Pause));
    }

    private void See(long now)
    {
        Interlocked.CompareExchange(ref _first, now, 0);
        Volatile.Write(ref _last, now);
        Volatile.Write(ref _without, 0);
    }

    [DllImport("libc", EntryPoint = "setns")]
    private static extern int EnterNamespace(int file, int type);
}
