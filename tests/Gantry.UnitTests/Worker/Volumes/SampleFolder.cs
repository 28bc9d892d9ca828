using System.Diagnostics;

namespace Gantry.UnitTests.Worker.Volumes;

/// <summary>A temporary folder that is filled and listed with the system's own tools.</summary>
internal sealed class SampleFolder : IDisposable
{
    /// <summary>Creates every kind of entry and metadata that a volume can have.</summary>
    public const string Everything = """
        mkdir -p sub/empty shared && echo one >sub/a && ln sub/a hard && ln -s sub/a soft && ln -s /nowhere broken && mkfifo pipe
        echo x >"$(printf 'latin\351')" && echo long >"sub/$(printf 'n%.0s' $(seq 200))" && : >empty
        head -c 400000 /dev/urandom >large && truncate -s 3G sparse && echo middle | dd of=sparse bs=1M seek=1000 conv=notrunc status=none
        echo x >run && chown 3000000:70 run shared && chmod 4750 run && chmod 2775 shared && chown -h 999:999 soft
        setfattr -n user.binary -v 0x00ff0a3d80 sub/a && setfattr -n user.a=b -v text sub && setfacl -m u:1234:rw large && setfacl -d -m u:1234:rx sub
        chown 70:70 . && chmod 750 . && touch -h -d '2001-02-03 04:05:06.789' soft sub/a sub/empty .
        """;

    private const string Listing = """
        find . -printf '%p %y %m %U:%G %n %T@ %l\n' | LC_ALL=C sort
        find . -type f -printf '%p %s\n' | LC_ALL=C sort
        find . -type f -size -100M -print0 | LC_ALL=C sort -z | xargs -0r md5sum
        find . -print0 | LC_ALL=C sort -z | xargs -0 getfattr -h -d -m - -e hex
        if [ -f sparse ]; then dd if=sparse bs=1M skip=1000 count=1 status=none | md5sum; [ "$(du -k sparse | cut -f1)" -lt 1000 ] && echo has holes; fi
        """;

    public string Path { get; } = Directory.CreateTempSubdirectory("gt-volume-").FullName;

    /// <summary>Lists the content and metadata that a copy must preserve.</summary>
    public string Describe() => Run(Listing);

    public string Run(string script)
    {
        using var shell = Process.Start(
            new ProcessStartInfo("sh", ["-ec", script])
            {
                WorkingDirectory = Path,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.True(shell.ExitCode == 0, shell.StandardError.ReadToEnd());
        return output;
    }

    // .NET cannot delete names that are not UTF-8.
    public void Dispose() => Run($"rm -rf '{Path}'");
}
