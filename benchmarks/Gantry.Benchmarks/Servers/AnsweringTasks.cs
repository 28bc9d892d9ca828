using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Gantry.Benchmarks.Servers;

/// <summary>
/// Web servers that cost next to nothing: each connection has a thread that answers every request with the same
/// kilobyte.
/// </summary>
internal sealed class AnsweringTasks : IDisposable
{
    private const int FirstAddress = 2;

    private static readonly byte[] Answer = Encoding.ASCII.GetBytes(
        $"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nServer: bench\r\nContent-Length: 1024\r\n\r\n{new string('x', 1024)}"
    );

    private readonly List<TcpListener> _listeners = [];

    public AnsweringTasks(int count)
    {
        for (var i = 0; i < count; i++)
        {
            var listener = new TcpListener(IPAddress.Parse(GetAddress(i, count)), Port);
            listener.Start();
            _listeners.Add(listener);
            Port = ((IPEndPoint)listener.LocalEndpoint).Port;
            Begin(() => Accept(listener));
        }
    }

    public int Port { get; }

    /// <summary>Returns the backend address for a host. Addresses are assigned round-robin.</summary>
    public string GetAddress(int host) => GetAddress(host, _listeners.Count);

    public void Dispose() => _listeners.ForEach(l => l.Dispose());

    private static string GetAddress(int host, int count) =>
        string.Create(CultureInfo.InvariantCulture, $"127.0.0.{FirstAddress + (host % count)}");

    private static void Accept(TcpListener listener)
    {
        try
        {
            while (true)
            {
                var client = listener.AcceptSocket();
                Begin(() => Serve(client));
            }
        }
        catch (SocketException)
        {
            // The benchmark is over.
        }
    }

    private static void Serve(Socket client)
    {
        using (client)
        {
            client.NoDelay = true;
            var buffer = new byte[4096];
            try
            {
                // Requests have no body and come one at a time, so that each ends with what was read.
                for (var length = 0; client.Receive(buffer.AsSpan(length)) is > 0 and var read; )
                {
                    length += read;
                    if (!buffer.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
                        continue;
                    client.Send(Answer);
                    length = 0;
                }
            }
            catch (SocketException)
            {
                // The proxy has ended.
            }
        }
    }

    private static void Begin(Action work) =>
        new Thread(() => work(), maxStackSize: 256 << 10) { IsBackground = true }.Start();
}
