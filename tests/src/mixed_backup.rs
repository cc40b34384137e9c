//! Backups whose shards are from different moments, as if the writer had read some of them long before the others.

use std::fs;

use janua_base::encryption::Key;
use janua_engine::backup::archive::{ClusterHead, Item, Reader, Writer};
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::backup::signer::Signer;
use janua_engine::backup::stream::{Decryptor, Encryptor};

use crate::command::Backup;

/// The items of one shard, each with the content that it announces.
type ShardItems = Vec<(Item, Vec<u8>)>;

impl Backup {
    /// Rewrites the file with the shards of an earlier backup that have these numbers.
    pub fn take_shards_from(&self, earlier: &Self, numbers: &[usize]) {
        let (head, mut shards) = self.read_shards();
        let (_, earlier) = earlier.read_shards();
        for &number in numbers {
            shards[number].clone_from(&earlier[number]);
        }
        let signer = Signer::of(&Key::new(head.key)).expect("a signer");
        let to = self.recovery_key().recipient().expect("a recipient");
        let (encryptor, mut file) = Encryptor::new(&to, &[7; 32]).expect("a key");
        let mut append = |chunk: Vec<u8>| {
            file.extend(chunk);
            Ok(())
        };
        let mut archive = Writer::new(encryptor, &mut append);
        archive.item(&Item::Cluster(head)).expect("a head");
        for (item, content) in shards.iter().flatten() {
            archive.item(item).and_then(|()| archive.content(content)).expect("an item");
        }
        archive.finish(&signer).expect("a signature");
        fs::write(&self.file, file).expect("a file");
    }

    fn recovery_key(&self) -> RecoveryKey {
        self.key.parse().expect("a recovery key")
    }

    fn read_shards(&self) -> (ClusterHead, Vec<ShardItems>) {
        let file = fs::File::open(&self.file).expect("a file");
        let mut archive =
            Reader::new(Decryptor::new(file, &self.recovery_key()).expect("a backup"));
        let Ok(Item::Cluster(head)) = archive.item() else { panic!("no backup of a cluster") };
        let mut shards = Vec::new();
        let mut items = ShardItems::new();
        loop {
            let item = archive.item().expect("an item");
            let mut content = Vec::new();
            match item {
                Item::End => return (head, shards),
                Item::Snapshot(bytes) | Item::Entries(bytes) => {
                    archive.copy(bytes, &mut content).expect("its content");
                }
                _ => {}
            }
            let is_last = matches!(item, Item::ShardEnd(_));
            items.push((item, content));
            if is_last {
                shards.push(std::mem::take(&mut items));
            }
        }
    }
}
