using System.Security.Cryptography;
using Gantry.Store;

namespace Gantry.Manager.Crypto;

/// <summary>Finds stored values that the data key cannot decrypt. Thread-safe.</summary>
internal sealed class DecryptionCheck(DataKeyCipher cipher)
{
    private const int MaxNamed = 20;

    // A pass is final: this process can decrypt every value that it writes later.
    private volatile bool _hasPassed;

    /// <summary>
    /// Distinguishes the keys of another cluster or another time from a few damaged values, which must not stop the
    /// server.
    /// </summary>
    /// <param name="cipher">Null when there are no keys.</param>
    /// <exception cref="CryptographicException">
    /// Tasks need encrypted values, and the keys decrypt none at all.
    /// </exception>
    public static void ThrowIfWrongKeys(Snapshot state, DataKeyCipher? cipher, EncryptionKeyStore keys)
    {
        if (
            state.EncryptedObjects.FirstOrDefault(stored => stored.IsNeededByTasks) is { } needed
            && !state.EncryptedObjects.Any(stored => cipher?.CanOpen(stored.Ciphertext) is true)
        )
        {
            throw new CryptographicException(
                $"The keys in {keys.Path} cannot decrypt {needed.Description}. Restore this directory from the same backup as the database."
            );
        }
    }

    /// <returns>
    /// Which values cannot be decrypted, and what to do. Null if there are none, or the keys are locked.
    /// </returns>
    public string? FindProblem(Snapshot state)
    {
        if (_hasPassed || cipher.IsLocked)
            return null;
        var names = state
            .EncryptedObjects.Where(stored => !cipher.CanOpen(stored.Ciphertext))
            .Select(stored => stored.Description)
            .ToList();
        _hasPassed = names.Count == 0;
        var rest = names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "";
        return names.Count == 0
            ? null
            : $"The data key cannot decrypt {string.Join(", ", names.Take(MaxNamed))}{rest}. Remove each of these, and create it again.";
    }
}
