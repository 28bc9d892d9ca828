using System.Diagnostics;
using System.Text;
using Gantry.Compose;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>
/// Decrypts a file with the real sops. The file chooses which key services sops asks, so sops gets the key of the stack,
/// and neither a network, a home folder nor any variable of the manager.
/// </summary>
internal sealed class SopsDecryptor(StateStore store, DataKeyCipher cipher, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <returns>The decrypted content; that of the file itself if it is not encrypted.</returns>
    /// <exception cref="ChangeRefusedException">The file cannot be decrypted.</exception>
    public async Task<byte[]> DecryptAsync(string stack, BundleFile file, CancellationToken ct)
    {
        if (SopsFile.FindFormat(file) is not { } format)
            return file.GetBytes();
        if (
            store.Current.FindByName<StackKey>(stack) is not { } key
            || !file.Content.Contains(key.Recipient, StringComparison.Ordinal)
        )
            throw CreateError(
                file,
                $"It is not encrypted for the key of stack {stack}, or has lost its sops metadata. Add that key: sops rotate --in-place --add-age $(gantry stack key {stack}) {file.Path}"
            );

        var sops = ProgramLocator.Find("sops")
            ?? throw CreateError(
                file,
                $"The leading manager lacks sops. Download it from https://getsops.io to {ProgramLocator.LocalFolder}/sops on each manager."
            );
        var unshare = ProgramLocator.Find("unshare")
            ?? throw CreateError(file, "The leading manager lacks unshare. Install util-linux on each manager.");
        var start = new ProcessStartInfo(
            unshare,
            [
                .. Environment.IsPrivilegedProcess ? [] : (string[])["--map-root-user"],
                "--net",
                sops,
                "--decrypt",
                $"--input-type={format}",
                $"--output-type={format}",
                "/dev/stdin",
            ]
        )
        {
            WorkingDirectory = "/proc",
            StandardOutputEncoding = Encoding.Latin1,
        };
        start.Environment.Clear();
        start.Environment["HOME"] = start.Environment["PATH"] = "/nonexistent";
        start.Environment["SOPS_AGE_KEY"] = Encoding.ASCII.GetString(cipher.Open(key.SealedIdentity));
        try
        {
            var result = await ChildProcess.RunAsync(start, new MemoryStream(file.GetBytes()), Timeout, time, ct);
            return result.IsOk
                ? Encoding.Latin1.GetBytes(result.Output)
                : throw CreateError(
                    file,
                    $"sops exited with code {result.ExitCode}: {DescribeFailure(result.Errors)}. Check the file with: sops decrypt {file.Path}"
                );
        }
        catch (TimeoutException)
        {
            throw CreateError(file, $"sops did not finish within {Timeout.TotalSeconds:0} s.");
        }
    }

    // sops quotes the lines and the decrypted values that it cannot parse, so its own text is never passed on.
    private static string DescribeFailure(string errors)
    {
        return errors switch
        {
            _ when Has("MAC mismatch") => "MAC mismatch, so the file was changed without sops",
            _ when Has("Failed to get the data key") => "the key of the stack does not open it",
            _ when Has("unshare failed") => "the manager may not create a network namespace for it",
            _ => "the file is damaged, or has a line that was added without sops",
        };

        bool Has(string part) => errors.Contains(part, StringComparison.Ordinal);
    }

    private static ChangeRefusedException CreateError(BundleFile file, string reason) =>
        new ChangeRefusedException($"Cannot decrypt {file.Path}. {reason}");
}
