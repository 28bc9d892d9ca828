using Gantry.Host.Files;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Creates the folders for git in the data directory. <c>/tmp</c> is memory on Debian 13, and commits can be large.</summary>
internal sealed class CheckoutFolders(string dataDirectory)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly string _root = Path.GetFullPath(Path.Combine(dataDirectory, "checkouts"));
    private readonly Lock _lock = new();
    private bool _isCleaned;

    /// <summary>The first call deletes what a manager has left that was killed.</summary>
    public WorkFolder Create()
    {
        lock (_lock)
        {
            if (!_isCleaned && Directory.Exists(_root))
                Directory.Delete(_root, recursive: true);
            _isCleaned = true;
        }

        Directory.CreateDirectory(_root, OwnerOnly);
        return new WorkFolder(Directory.CreateDirectory(Path.Combine(_root, Path.GetRandomFileName()), OwnerOnly));
    }
}
