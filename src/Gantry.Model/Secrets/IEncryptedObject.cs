namespace Gantry.Model.Secrets;

/// <summary>
/// A stored object with a value that is encrypted with the data key. Key rotation and the check at startup cover every
/// stored type that implements this.
/// </summary>
public interface IEncryptedObject
{
    /// <summary>Empty if the object has no encrypted value.</summary>
    byte[] Ciphertext { get; }

    /// <summary>Names the value in messages, for example <c>the login for registry example.com</c>.</summary>
    string Description { get; }

    /// <summary>Whether tasks need the value to start or to get traffic.</summary>
    bool IsNeededByTasks => true;

    /// <summary>Returns the object with the same value under another key.</summary>
    /// <param name="fingerprint">The fingerprint of the value under that key, for objects that keep one.</param>
    IEncryptedObject WithCiphertext(byte[] ciphertext, string fingerprint);
}
