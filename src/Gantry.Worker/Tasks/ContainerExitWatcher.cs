using System.Collections.Concurrent;
using System.IO.Pipes;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Reports at once that a container's first process has ended. The engine reports it only after it has cleaned up: a
/// tenth of a second later on a quiet machine, seconds later on a busy one, and until then clients are routed to a
/// container that refuses them.
/// </summary>
internal sealed partial class ContainerExitWatcher : IDisposable
{
    private const nint OpenProcess = 434;
    private const short Readable = 1;

    private readonly AnonymousPipeServerStream _wake = new(PipeDirection.Out);
    private readonly AnonymousPipeClientStream _woken;
    private readonly ConcurrentQueue<(SafeFileHandle Process, Action Ended)> _added = [];
    private readonly Thread _thread;
    private readonly Lock _lock = new();
    private volatile bool _isOver;

    public ContainerExitWatcher()
    {
        _woken = new AnonymousPipeClientStream(PipeDirection.In, _wake.ClientSafePipeHandle);
        _thread = new Thread(Wait) { IsBackground = true, Name = "process exits" };
        _thread.Start();
    }

    /// <summary>
    /// Does nothing if the process cannot be seen, or on kernels before 5.3: the engine's event follows anyway.
    /// </summary>
    /// <param name="onEnded">Called once, and must return soon.</param>
    public void Watch(int pid, Action onEnded)
    {
        var process = new SafeFileHandle(Call(OpenProcess, pid, 0), ownsHandle: true);
        if (process.IsInvalid)
            return;
        _added.Enqueue((process, onEnded));
        Wake();
    }

    public void Dispose()
    {
        _isOver = true;
        Wake();
        _thread.Join();
        _wake.Dispose();
        _woken.Dispose();
    }

    // A pipe stream is not thread-safe, and must not lose its descriptor: the number would be reused for another file.
    private void Wake()
    {
        lock (_lock)
            _wake.WriteByte(0);
    }

    private void Wait()
    {
        List<(SafeFileHandle Process, Action Ended)> watched = [];
        while (!_isOver)
        {
            PollDescriptor[] requests =
            [
                PollDescriptor.FromHandle(_woken.SafePipeHandle),
                .. watched.Select(w => PollDescriptor.FromHandle(w.Process)),
            ];
            _ = Poll(requests, (nuint)requests.Length, milliseconds: -1);
            if (requests[0].Happened != 0)
                _woken.ReadByte();
            for (var i = watched.Count - 1; i >= 0; i--)
            {
                if (requests[i + 1].Happened == 0)
                    continue;
                var (process, onEnded) = watched[i];
                watched.RemoveAt(i);
                process.Dispose();
                onEnded();
            }

            while (_added.TryDequeue(out var next))
                watched.Add(next);
        }

        watched.ForEach(w => w.Process.Dispose());
    }

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint Call(nint number, nint pid, nint flags);

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll([In, Out] PollDescriptor[] requests, nuint count, int milliseconds);

    /// <summary>A <c>struct pollfd</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private record struct PollDescriptor(int Descriptor, short Wanted, short Happened)
    {
        public static PollDescriptor FromHandle(SafeHandle open) =>
            new((int)open.DangerousGetHandle(), Readable, Happened: 0);
    }
}
